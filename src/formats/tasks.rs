//! Runs futures boxed, so that tokio's and futures' generic code is compiled once, not for each future.

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use tokio::task::JoinHandle;

/// Starts a task, as `tokio::spawn` does.
pub fn spawn(task: impl Future<Output = ()> + Send + 'static) -> JoinHandle<()> {
    tokio::spawn(task.boxed())
}

/// Awaits futures in parallel and returns their results in order.
pub fn join_all<'a, T: Send + 'a>(
    asks: impl IntoIterator<Item: Future<Output = T> + Send + 'a>,
) -> BoxFuture<'a, Vec<T>> {
    let asks: Vec<BoxFuture<'a, T>> = asks.into_iter().map(FutureExt::boxed).collect();
    Box::pin(async move {
        let mut answers: Vec<Option<T>> = asks.iter().map(|_| None).collect();
        let mut all: Vec<BoxFuture<'_, ()>> = Vec::with_capacity(asks.len());
        for (ask, answer) in asks.into_iter().zip(&mut answers) {
            all.push(Box::pin(async move { *answer = Some(ask.await) }));
        }
        futures_util::future::join_all(all).await;
        answers.into_iter().flatten().collect()
    })
}
