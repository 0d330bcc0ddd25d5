//! The credentials that the `[tls]` table of a cluster file leads to.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use quorate::protocol::ProcessId;
use quorate_node::tls::{ClientRole, Files, Mode, Principal, Tls};

use super::authority::{self, Authority, DAYS};
use crate::config::{ADMIN, Cluster};

/// Parses the name of a client on the command line.
pub(crate) fn client_name(text: &str) -> Result<String, String> {
    Principal::check_name(text).map(|()| text.to_owned())
}

/// In these methods, `file` is the path of the cluster file.
impl Cluster {
    pub(crate) fn requires_tls(&self) -> bool {
        (self.tls.as_ref()).is_some_and(|tls| tls.mode == Mode::Require)
    }

    pub(crate) fn metrics_require_tls(&self) -> bool {
        self.tls.as_ref().is_some_and(|tls| tls.metrics)
    }

    pub(crate) fn allows_remote_nodes(&self) -> bool {
        self.allow_remote || self.requires_tls()
    }

    pub(crate) fn allows_remote_metrics(&self) -> bool {
        self.allow_remote || self.metrics_require_tls()
    }

    pub(crate) fn tls_directory(&self, file: &Path) -> PathBuf {
        let settings = self.tls.clone().unwrap_or_default();
        file.with_file_name("").join(settings.directory)
    }

    /// Loads the credentials of a client: the named one, or the file's default.
    pub(crate) fn load_client(&mut self, file: &Path, identity: Option<&str>) -> Result<()> {
        let Some(settings) = self.tls.as_ref().filter(|tls| tls.mode != Mode::Accept) else {
            if identity.is_some() {
                bail!(
                    "--identity needs TLS, but {} has no [tls] table with the mode prefer or \
                     require",
                    file.display()
                );
            }
            return Ok(());
        };
        let name = identity.unwrap_or(&settings.identity);
        let tls = Tls::for_client(
            Files::of_client(&self.tls_directory(file), name),
            &self.name,
        );
        let what = || format!("cannot act as client {name} (choose one with --identity NAME)");
        self.credentials = Some(tls.with_context(what)?);
        Ok(())
    }

    /// Loads the credentials of a node whose data directory is `data`. Writes nothing.
    pub(crate) fn load_node(&mut self, file: &Path, node: ProcessId, data: &Path) -> Result<()> {
        if let Some(settings) = &self.tls {
            let files = Files::of_node(&self.tls_directory(file), node).with_data_directory(data);
            let tls = Tls::for_node(files, &self.name, node, settings.mode);
            let what = || {
                format!(
                    "node {0} cannot use TLS (if it needs a certificate, run \
                     `quorate certificate node {0}`)",
                    node.0
                )
            };
            self.credentials = Some(tls.with_context(what)?);
        }
        Ok(())
    }

    /// The name of the first client of a cluster that replaces this one. That client gets the role
    /// `admin`, so it cannot be `identity`, or any other name that may have had a lower role here.
    pub(crate) fn name_of_next_admin(&self) -> String {
        let directory = self.tls_directory(&self.file);
        let (mut name, mut number) = (ADMIN.to_owned(), 1);
        while authority::is_restricted(&directory, self, &name) {
            number += 1;
            name = format!("{ADMIN}-{number}");
        }
        name
    }

    /// Creates the authority and all certificates of a new cluster, if it uses TLS.
    pub(crate) fn create_certificates(&self, file: &Path) -> Result<()> {
        let Some(settings) = &self.tls else {
            return Ok(());
        };
        let directory = self.tls_directory(file);
        let authority = Authority::create(&directory, self)?;
        for node in self.numbers() {
            authority.issue_node(node, &[], DAYS)?;
        }
        authority.issue_client(&settings.identity, ClientRole::Admin, DAYS)?;
        Ok(())
    }

    /// Issues the certificate of an added member, if it has none and the authority's key is here.
    pub(crate) fn certify_added(&self, file: &Path, node: u16) -> Result<()> {
        let directory = self.tls_directory(file);
        let has_one = Files::of_node(&directory, ProcessId(node))
            .certificate
            .exists();
        if self.tls.is_some() && !has_one && directory.join(authority::KEY).exists() {
            Authority::open(&directory, self)?.issue_node(node, &[], DAYS)?;
        }
        Ok(())
    }
}
