//! A CIB file as the target of a command.

use std::path::Path;

use rota_cib::change::{Change, apply};
use rota_cib::{Cib, xml};
use rota_edit::error::Error;

use crate::file_acl;
use crate::host::clock::now;
use crate::host::{files, input};

/// A CIB file that has been read.
pub struct CibFile<'p> {
    path: &'p str,
    original_xml: String,
    /// The part of the file's CIB that the acting user may read.
    pub cib: Cib,
}

impl<'p> CibFile<'p> {
    /// Reads a file. `-` is standard input.
    pub fn open(path: &'p str) -> Result<Self, Error> {
        let original_xml =
            input::read_xml(path).map_err(|error| Error::unreadable_file(path, &error))?;
        let cib = xml::read(file_acl::filter_readable(original_xml.clone())?.as_bytes())
            .map_err(|error| Error::invalid_document(path, &error))?;
        Ok(Self { path, original_xml, cib })
    }

    /// Writes an empty CIB if the file does not exist, as pcs does.
    pub fn create_if_missing(path: &str) -> Result<(), Error> {
        if path == "-" || Path::new(path).try_exists().unwrap_or(true) {
            return Ok(());
        }
        let mut empty = Cib::default();
        empty.header.validate_with = "pacemaker-3.9".into();
        files::write_private(path, xml::write(&empty).as_bytes())
            .map_err(|error| Error::File(format!("{path}: {error}")))
    }

    /// Applies all changes or none. Without changes the file is not written.
    pub fn commit(mut self, changes: &[Change]) -> Result<(), Error> {
        if changes.is_empty() {
            return Ok(());
        }
        if self.path == "-" {
            return Err(Error::File("this command changes the CIB, so it needs a CIB file or a running cluster instead of standard input".to_owned()));
        }
        // Preserve the header: `cib-push` needs the version that the file was exported from.
        let (header, before) = (self.cib.header.clone(), self.cib.clone());
        for change in changes {
            apply(&mut self.cib, change, now())
                .map_err(|refused| Error::Refused(refused.to_string()))?;
        }
        self.cib.header = header;
        let text = match crate::host::acting_user() {
            // Rewriting the whole document would touch elements that the user may not write.
            Some(_) => file_acl::authorize_write(
                &self.original_xml,
                rota_edit::document::serialize_preserving_layout(
                    &file_acl::filter_readable(self.original_xml.clone())?,
                    &xml::write(&before),
                    &self.cib,
                ),
            )?,
            None => xml::write(&self.cib),
        };
        files::replace_atomically(Path::new(self.path), &text)
            .map_err(|error| Error::File(format!("{}: {error}", self.path)))
    }
}
