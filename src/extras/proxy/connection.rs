//! One client and its broker. Requests and answers flow side by side, and a queue keeps the answers in the order of the requests.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};

use bytes::Bytes;
use kt_formats::wire::ErrorCode;
use kt_formats::wire::frame::MAX_RESPONSE_BYTES;
use kt_messages::{ApiKey, StrBytes};
use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::mpsc;

use crate::frames::{Call, Reader, Request};
use crate::log::{Event, Log};
use crate::rewrite::{self, Rewriter};
use crate::{Error, Fault, Proxy, Result, membership, read_only, refusal};

/// Kafka's default of `socket.request.max.bytes`.
const MAX_REQUEST_BYTES: usize = 100 << 20;
/// With more requests in flight, a client has to wait.
const MAX_IN_FLIGHT: usize = 1024;
/// How long a broker has for the last requests of a client that has left.
const LINGER: Duration = Duration::from_secs(5);

enum Answer {
    /// To a request in this version, which may be newer than the client's.
    OfBroker(i16),
    Own(Bytes),
    /// Kafka's way to refuse a request that gets no answer.
    HangUp,
}

struct Pending {
    call: Call,
    answer: Answer,
    fault: Option<Fault>,
    since: Instant,
}

struct Connection {
    proxy: Arc<Proxy>,
    host: StrBytes,
    log: Log,
}

pub async fn serve(proxy: Arc<Proxy>, mut client: TcpStream, broker: Option<i32>) -> Result {
    client.set_nodelay(true)?;
    let own_address = client.local_addr()?.ip().to_canonical().to_string();
    let (from_broker, to_broker) = tokio::io::split(proxy.connect(broker).await?);
    let (from_client, to_client) = client.split();
    let connection = Connection {
        host: StrBytes::from_string(proxy.options.advertised_host.clone().unwrap_or(own_address)),
        log: Log {
            entries: proxy.options.log.clone(),
            connection: proxy.connections.fetch_add(1, Relaxed),
            broker,
        },
        proxy,
    };
    let (queue, pending) = mpsc::channel(MAX_IN_FLIGHT);
    let mut answers = std::pin::pin!(connection.pass_answers(from_broker, to_client, pending));
    tokio::select! {
        end = &mut answers => return end,
        end = connection.pass_requests(from_client, to_broker, queue) => end?,
    }
    tokio::time::timeout(LINGER, answers).await.unwrap_or(Ok(()))
}

impl Connection {
    async fn pass_requests(
        &self,
        client: impl AsyncRead + Unpin,
        mut broker: impl AsyncWrite + Unpin,
        queue: mpsc::Sender<Pending>,
    ) -> Result {
        let mut client = Reader::new(client, MAX_REQUEST_BYTES);
        while let Some(frame) = client.next().await? {
            let (mut request, since) = (Request::parse(frame)?, Instant::now());
            self.log.request(&request).await;
            let call = request.call.clone();
            let fault = self.proxy.options.operator.fault(call.api, &call.client_id);
            let answer = self.judge(&mut request, fault).await?;
            let is_passed_on = matches!(answer, Answer::OfBroker(_));
            let ends = fault == Some(Fault::Drop) || matches!(answer, Answer::HangUp);
            if (!is_passed_on || request.expects_answer()?)
                && queue
                    .send(Pending {
                        call,
                        answer,
                        fault,
                        since,
                    })
                    .await
                    .is_err()
            {
                break;
            }
            if is_passed_on {
                broker.write_all(&request.frame).await?;
                broker.flush().await?;
            }
            if ends {
                break;
            }
        }
        Ok(())
    }

    /// Decides who answers a request, and may change it.
    async fn judge(&self, request: &mut Request, fault: Option<Fault>) -> Result<Answer> {
        let (Call { api, version, .. }, is_read_only) = (request.call.clone(), self.proxy.options.is_read_only);
        let refused = match (api, fault) {
            (ApiKey::ApiVersions, _) if version > api.versions().max => {
                return rewrite::ask_for_older_version(&request.call).map(Answer::Own);
            }
            // Its answer could name brokers in a new place.
            _ if version > api.versions().max => return Err(Error::Version(api, version)),
            (ApiKey::SaslHandshake | ApiKey::SaslAuthenticate, _) => {
                Some((ErrorCode::ILLEGAL_SASL_STATE, "kt proxy needs no authentication."))
            }
            // Also if its topics fail, the answer has to name the brokers.
            (ApiKey::Metadata, _) => {
                if is_read_only || matches!(fault, Some(Fault::Fail(_))) {
                    *request = read_only::without_creating_topics(request)?;
                }
                None
            }
            (_, Some(Fault::Fail(code))) => Some((code, code.message())),
            // Most consumers cannot read without a group. They may not commit.
            _ if is_read_only && membership::is_membership(api) => {
                membership::mark(request)?;
                membership::objection(&self.proxy.admin, request)
                    .await?
                    .map(|code| (code, membership::REFUSAL))
            }
            _ if is_read_only => read_only::objection(request)?.map(|code| (code, "kt proxy is read-only.")),
            _ => None,
        };
        Ok(match refused {
            None => Answer::OfBroker(request.call.version),
            Some((code, why)) if request.expects_answer()? => Answer::Own(refusal::answer(request, code, why)?),
            Some((_, why)) => {
                tracing::warn!("refused records with acks=0, so their producer gets no error: {why}");
                Answer::HangUp
            }
        })
    }

    async fn pass_answers(
        &self,
        broker: impl AsyncRead + Unpin,
        mut client: impl AsyncWrite + Unpin,
        mut queue: mpsc::Receiver<Pending>,
    ) -> Result {
        let mut broker = Reader::new(broker, MAX_RESPONSE_BYTES);
        loop {
            let next = tokio::select! {
                biased;
                next = queue.recv() => next,
                // A client must learn that its broker has gone, also while it asks nothing.
                has_more = broker.has_more() => if has_more? { queue.recv().await } else { None },
            };
            let Some(Pending {
                call,
                answer,
                fault,
                since,
            }) = next
            else {
                return Ok(());
            };
            let (frame, event) = match answer {
                Answer::Own(frame) => (frame, Event::Refusal),
                Answer::HangUp => return Ok(()),
                Answer::OfBroker(version) => {
                    let Some(frame) = broker.next().await? else {
                        return Ok(());
                    };
                    let rewriter = Rewriter {
                        proxy: &self.proxy,
                        host: &self.host,
                        call: &call,
                        version,
                        fault,
                    };
                    (rewriter.rewrite(frame)?, Event::Answer)
                }
            };
            match fault {
                Some(Fault::Drop) => {
                    self.log.answer(Event::Dropped, &call, &frame, since).await;
                    return Ok(());
                }
                Some(Fault::Delay(delay)) => tokio::time::sleep(delay).await,
                Some(Fault::Fail(_)) | None => {}
            }
            self.log.answer(event, &call, &frame, since).await;
            client.write_all(&frame).await?;
        }
    }
}
