//! Chainable setters for the limits that many tests vary.

use quorate::replicated_log::Limits;

pub trait LimitsSetters {
    fn with_message_bytes_max(self, limit: usize) -> Self;
    fn with_in_flight_messages_max(self, limit: usize) -> Self;
    fn with_in_flight_bytes_max(self, limit: usize) -> Self;
    fn with_tail_bytes_max(self, limit: usize) -> Self;
    fn with_uncommitted_max(self, limit: u64) -> Self;
    fn with_uncommitted_bytes_max(self, limit: usize) -> Self;
    fn with_reads_max(self, limit: usize) -> Self;
    fn with_sessions_max(self, limit: usize) -> Self;
}

impl LimitsSetters for Limits {
    fn with_message_bytes_max(mut self, limit: usize) -> Self {
        self.message_bytes_max = limit;
        self
    }

    fn with_in_flight_messages_max(mut self, limit: usize) -> Self {
        self.in_flight_messages_max = limit;
        self
    }

    fn with_in_flight_bytes_max(mut self, limit: usize) -> Self {
        self.in_flight_bytes_max = limit;
        self
    }

    fn with_tail_bytes_max(mut self, limit: usize) -> Self {
        self.tail_bytes_max = limit;
        self
    }

    fn with_uncommitted_max(mut self, limit: u64) -> Self {
        self.uncommitted_max = limit;
        self
    }

    fn with_uncommitted_bytes_max(mut self, limit: usize) -> Self {
        self.uncommitted_bytes_max = limit;
        self
    }

    fn with_reads_max(mut self, limit: usize) -> Self {
        self.reads_max = limit;
        self
    }

    fn with_sessions_max(mut self, limit: usize) -> Self {
        self.sessions_max = limit;
        self
    }
}
