//! Clients that write to a key-value cluster in the background.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};

use futures_util::future::join_all;
use quorate_node::key_value::Client;
use quorate_test_support::{Cluster, PATIENCE};

/// Four clients that write new keys until they are told to finish. Every write must succeed.
pub struct Writers {
    is_over: Arc<AtomicBool>,
    thread: JoinHandle<Vec<String>>,
}

impl Writers {
    pub fn start(cluster: &Cluster) -> Self {
        Self::of(Client::new(&cluster.name(), cluster.addresses(), PATIENCE))
    }

    pub fn of(client: Client) -> Self {
        let client = Arc::new(client);
        let is_over = Arc::new(AtomicBool::new(false));
        let flag = Arc::clone(&is_over);
        let write = async move |writer| {
            let (mut session, mut keys) = (client.session().await.unwrap(), Vec::new());
            while keys.is_empty() || !flag.load(Ordering::Relaxed) {
                let key = format!("{writer}-{}", keys.len());
                session
                    .put(key.clone().into(), "value".into())
                    .await
                    .unwrap();
                keys.push(key);
            }
            keys
        };
        let thread = thread::spawn(move || {
            let mut runtime = tokio::runtime::Builder::new_current_thread();
            let runtime = runtime.enable_all().build().unwrap();
            let writers = (0..4).map(|writer: u8| write(writer));
            runtime.block_on(join_all(writers)).concat()
        });
        Self { is_over, thread }
    }

    /// Returns the keys that were acknowledged: at least one of each client.
    pub fn finish(self) -> Vec<String> {
        self.is_over.store(true, Ordering::Relaxed);
        self.thread.join().unwrap()
    }
}
