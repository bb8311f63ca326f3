//! A session with JMX's RMI connector (`javax.management.remote.rmi.RMIConnection`).

use std::time::Duration;

use kt_formats::boxed;

use crate::rmi::{Connection, Endpoint, Method, Returned, Stub};
use crate::serialization::{Argument, MAX_BYTES};
use crate::value::Decoder;
use crate::{DecodeError, Error, ObjectName, ServiceUrl, Settings, StreamError, Value};

const NEW_CLIENT: Method =
    Method::Signature("newClient(Ljava/lang/Object;)Ljavax/management/remote/rmi/RMIConnection;");
const QUERY_NAMES: Method = Method::Signature(
    "queryNames(Ljavax/management/ObjectName;Ljava/rmi/MarshalledObject;Ljavax/security/auth/Subject;)Ljava/util/Set;",
);
const GET_MBEAN_INFO: Method = Method::Signature(
    "getMBeanInfo(Ljavax/management/ObjectName;Ljavax/security/auth/Subject;)Ljavax/management/MBeanInfo;",
);
const GET_ATTRIBUTES: Method = Method::Signature(
    "getAttributes(Ljavax/management/ObjectName;[Ljava/lang/String;Ljavax/security/auth/Subject;)\
     Ljavax/management/AttributeList;",
);
const CLOSE: Method = Method::Signature("close()V");

const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

/// RMI has one call in flight on a socket, and the JVM has a thread for each socket.
const MAX_SOCKETS: usize = 8;

#[derive(Debug)]
#[non_exhaustive]
pub struct Attribute {
    pub name: String,
    pub value: Result<Value, DecodeError>,
}

/// A call that finds its session ended opens a new one, so this client needs no leases and no heartbeats.
#[derive(Debug)]
pub struct Client {
    url: ServiceUrl,
    connection: Connection,
    session: Stub,
    return_ids: [Vec<u8>; 2],
    /// A fork borrows the session of another client, and never opens one.
    is_fork: bool,
}

impl Client {
    /// Looks up the JMX server in the RMI registry, and authenticates at the address that its stub names.
    ///
    /// # Errors
    /// One of the two addresses cannot be reached, or the JVM refuses the client.
    #[boxed]
    pub async fn connect(url: &ServiceUrl, settings: &Settings) -> Result<Self, Error> {
        let mut connection = Connection::new(settings.clone());
        let registry = Stub::registry(Endpoint {
            address: url.address.clone(),
            uses_tls: settings.registry_uses_tls,
        });

        let found = connection
            .call(&registry, Method::Lookup, &[Argument::Text(&url.name)])
            .await;
        let found = found.map_err(|e| match e {
            Error::Remote(e) if e.class == "java.rmi.NotBoundException" => Error::NotBound(url.name.clone()),
            other => Error::Registry(Box::new(other)),
        })?;
        let server = checked_stub(&found, settings)?;

        let credentials = settings.credentials.as_deref().map_or(Argument::Null, Argument::Texts);
        let opened = match connection.call(&server, NEW_CLIENT, &[credentials]).await {
            Err(e @ (Error::Connect(..) | Error::Timeout(..) | Error::NotRmi(_)))
                if server.endpoint.address != url.address =>
            {
                return Err(Error::Redirect(Box::new(e)));
            }
            Err(Error::Remote(e)) if e.class == "java.lang.SecurityException" => {
                return Err(Error::Authentication(url.address.clone(), e));
            }
            opened => opened?,
        };

        Ok(Self {
            url: url.clone(),
            connection,
            session: checked_stub(&opened, settings)?,
            return_ids: [found.id, opened.id],
            is_fork: false,
        })
    }

    /// Splits work, in order, among clients that can call concurrently: this one, and forks of its session.
    ///
    /// Each fork has its own socket, which closes when the caller drops `forks`.
    pub fn distribute<'a, T>(&'a mut self, work: &'a [T], forks: &'a mut Vec<Self>) -> Vec<(&'a mut Self, &'a [T])> {
        // Opening a socket takes two round trips, so it does not pay for a single call.
        let parts = work.chunks(work.len().div_ceil(MAX_SOCKETS).max(2));

        forks.clear();
        forks.resize_with(parts.len().saturating_sub(1), || Self {
            url: self.url.clone(),
            connection: Connection::new(self.connection.settings.clone()),
            session: self.session.clone(),
            return_ids: self.return_ids.clone(),
            is_fork: true,
        });
        std::iter::once(self).chain(forks).zip(parts).collect()
    }

    /// The MBeans that match a name or a pattern, or all of them.
    ///
    /// # Errors
    /// The call failed.
    #[boxed]
    pub async fn query_names(&mut self, pattern: Option<&ObjectName>) -> Result<Vec<ObjectName>, Error> {
        let pattern = pattern.map_or(Argument::Null, |name| Argument::ObjectName(name.as_str()));
        let returned = self
            .call(QUERY_NAMES, &[pattern, Argument::Null, Argument::Null])
            .await?;

        let Value::List(names) = Decoder::new(&returned.graph, MAX_BYTES).value(&returned.value)? else {
            return Err(DecodeError::Expected("a set of names").into());
        };
        names
            .iter()
            .map(|name| Ok(ObjectName::parse(&name.to_string())?))
            .collect()
    }

    /// # Errors
    /// The MBean does not exist, or the call failed.
    #[boxed]
    pub async fn attribute_names(&mut self, mbean: &ObjectName) -> Result<Vec<String>, Error> {
        let arguments = [Argument::ObjectName(mbean.as_str()), Argument::Null];
        let returned = self.call(GET_MBEAN_INFO, &arguments).await?;

        Ok(decode_attribute_names(&returned, MAX_BYTES)?)
    }

    /// Reads attributes. The JVM omits those that do not exist, and those whose getter throws an exception.
    ///
    /// # Errors
    /// The MBean does not exist, or the call failed. A value that cannot be decoded fails only its own attribute.
    #[boxed]
    pub async fn attributes(&mut self, mbean: &ObjectName, names: &[String]) -> Result<Vec<Attribute>, Error> {
        if names.is_empty() {
            return Ok(Vec::new());
        }
        match self.get_attributes(mbean, names).await {
            Err(Error::Stream(e)) if !matches!(e, StreamError::Io(_)) => {}
            attributes => return attributes,
        }

        // One value has broken the whole response. Separate calls show which one.
        let mut attributes = Vec::new();
        for name in names {
            match self.get_attributes(mbean, std::slice::from_ref(name)).await {
                Err(Error::Stream(e)) if !matches!(e, StreamError::Io(_)) => attributes.push(Attribute {
                    name: name.clone(),
                    value: Err(DecodeError::Stream(e)),
                }),
                one => attributes.extend(one?),
            }
        }
        Ok(attributes)
    }

    /// Ends the session, for which the JVM otherwise keeps a thread until it times out.
    #[boxed]
    pub async fn close(self) {
        let mut connection = self.connection;
        let closing = async {
            connection.call(&self.session, CLOSE, &[]).await.ok()?;
            connection.close(&self.return_ids).await.ok()
        };

        // The values have been read, so a failure here changes nothing for the caller.
        let _ = tokio::time::timeout(CLOSE_TIMEOUT, closing).await;
    }

    async fn get_attributes(&mut self, mbean: &ObjectName, names: &[String]) -> Result<Vec<Attribute>, Error> {
        let arguments = [
            Argument::ObjectName(mbean.as_str()),
            Argument::Texts(names),
            Argument::Null,
        ];
        let returned = self.call(GET_ATTRIBUTES, &arguments).await?;

        Ok(decode_attributes(&returned, MAX_BYTES)?)
    }

    /// All calls only read, so it is safe to repeat one.
    async fn call(&mut self, method: Method, arguments: &[Argument<'_>]) -> Result<Returned, Error> {
        match self.connection.call(&self.session, method, arguments).await {
            Err(e) if e.is_session_lost() && !self.is_fork => {}
            returned => return returned,
        }

        let reconnected = Self::connect(&self.url, &self.connection.settings).await?;
        *self = reconnected;
        self.connection.call(&self.session, method, arguments).await
    }
}

/// The stub decides whether TLS is used, and it may have arrived over plaintext.
fn checked_stub(returned: &Returned, settings: &Settings) -> Result<Stub, Error> {
    let stub = Stub::decode(&returned.graph, &returned.value)?;

    if settings.requires_tls && !stub.endpoint.uses_tls {
        return Err(Error::Plaintext(stub.endpoint.address));
    }
    Ok(stub)
}

/// Decodes an `MBeanInfo`.
pub(crate) fn decode_attribute_names(returned: &Returned, budget: usize) -> Result<Vec<String>, DecodeError> {
    let mut decoder = Decoder::new(&returned.graph, budget);
    let infos = decoder.object(&returned.value)?.field("attributes")?;

    let mut names = Vec::new();
    for info in returned.graph.array(infos).unwrap_or_default() {
        let info = decoder.object(info)?;
        names.push(decoder.text(info, "name")?);
    }
    Ok(names)
}

/// Decodes an `AttributeList`.
pub(crate) fn decode_attributes(returned: &Returned, budget: usize) -> Result<Vec<Attribute>, DecodeError> {
    // Names have their own budget, so that a value that is too large can still be reported by its name.
    let mut names = Decoder::new(&returned.graph, budget);
    let mut values = Decoder::new(&returned.graph, budget);

    let mut attributes = Vec::new();
    for attribute in names.object(&returned.value)?.written_objects() {
        let attribute = names.object(attribute)?;
        attributes.push(Attribute {
            name: names.text(attribute, "name")?,
            value: values.value(attribute.field("value")?),
        });
    }
    Ok(attributes)
}
