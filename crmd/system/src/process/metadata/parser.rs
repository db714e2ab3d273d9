//! Parses metadata XML into [`Metadata`]. Unknown elements are ignored, as the standard requires.

use quick_xml::Reader;
use quick_xml::events::{BytesRef, BytesStart, Event};
use rota_types::duration::{self, parse_timeout};

use super::{ActionSpec, Metadata, MetadataParseError, Parameter};
use crate::process::limits::METADATA_DEPTH;

/// What is wrong at one position of a metadata document.
#[derive(Debug, thiserror::Error)]
enum ParseError {
    #[error("the metadata is nested too deeply")]
    TooDeep,
    #[error("the metadata is truncated")]
    Truncated,
    #[error("unknown entity '{0}'")]
    UnknownEntity(String),
    #[error(
        "the root element of the agent's metadata is <{0}>, but must be \
         <resource-agent>"
    )]
    WrongRoot(String),
    #[error(transparent)]
    Xml(#[from] quick_xml::Error),
    #[error(transparent)]
    Attribute(#[from] quick_xml::events::attributes::AttrError),
    #[error(transparent)]
    Escape(#[from] quick_xml::escape::EscapeError),
}

pub(super) fn parse(xml: &str) -> Result<Metadata, MetadataParseError> {
    let mut reader = Reader::from_str(xml);
    let mut state = ParserState::default();
    loop {
        let at = reader.buffer_position();
        let wrong = |error: ParseError| MetadataParseError { at, what: error.to_string() };
        match reader.read_event().map_err(|error| wrong(error.into()))? {
            Event::Start(element) => {
                state.open_element(&element).map_err(wrong)?;
                state.open_elements.push(element_name(&element));
                if state.open_elements.len() > METADATA_DEPTH {
                    return Err(wrong(ParseError::TooDeep));
                }
                state.text.clear();
            }
            Event::Empty(element) => {
                state.open_element(&element).map_err(wrong)?;
                state.open_elements.push(element_name(&element));
                state.text.clear();
                state.close_element();
            }
            Event::End(_) => state.close_element(),
            Event::Text(text) => state.text.push_str(&text),
            Event::CData(text) => state.text.push_str(&text),
            Event::GeneralRef(reference) => {
                state.text.push_str(&resolve_entity(&reference).map_err(wrong)?);
            }
            Event::Eof if state.has_root && state.open_elements.is_empty() => {
                return Ok(state.metadata);
            }
            Event::Eof => return Err(wrong(ParseError::Truncated)),
            Event::Comment(_) | Event::Decl(_) | Event::PI(_) | Event::DocType(_) => {}
        }
    }
}

#[derive(Default)]
struct ParserState {
    open_elements: Vec<String>,
    text: String,
    metadata: Metadata,
    has_root: bool,
}

fn element_name(element: &BytesStart<'_>) -> String {
    element.local_name().as_ref().to_owned()
}

/// Resolves predefined entities and character references. Agents need no others.
fn resolve_entity(reference: &BytesRef<'_>) -> Result<String, ParseError> {
    if let Some(character) = reference.resolve_char_ref()? {
        return Ok(character.to_string());
    }
    let name: &str = reference;
    quick_xml::escape::resolve_predefined_entity(name)
        .map(str::to_owned)
        .ok_or_else(|| ParseError::UnknownEntity(name.into()))
}

fn attribute(element: &BytesStart<'_>, wanted: &str) -> Result<Option<String>, ParseError> {
    for attribute in element.attributes() {
        let attribute = attribute?;
        if attribute.key.local_name().as_ref() == wanted {
            let value = quick_xml::escape::unescape(&attribute.value)?;
            return Ok(Some(value.into_owned()));
        }
    }
    Ok(None)
}

fn bool_attribute(element: &BytesStart<'_>, wanted: &str) -> Result<bool, ParseError> {
    let value = attribute(element, wanted)?;
    Ok(matches!(value.as_deref(), Some("1" | "true" | "yes" | "on" | "y")))
}

impl ParserState {
    fn parent(&self) -> &str {
        self.open_elements.last().map_or("", String::as_str)
    }

    fn open_element(&mut self, element: &BytesStart<'_>) -> Result<(), ParseError> {
        match (self.parent(), element_name(element).as_str()) {
            ("", "resource-agent") => {
                self.has_root = true;
                self.metadata.name = attribute(element, "name")?.unwrap_or_default();
                self.metadata.shortdesc = attribute(element, "shortdesc")?.unwrap_or_default();
                self.metadata.standard = "1.0".into();
            }
            ("", other) => {
                return Err(ParseError::WrongRoot(other.into()));
            }
            ("parameters", "parameter") => {
                let parameter = Parameter {
                    name: attribute(element, "name")?.unwrap_or_default(),
                    required: bool_attribute(element, "required")?,
                    unique: bool_attribute(element, "unique")?,
                    unique_group: attribute(element, "unique-group")?,
                    reloadable: bool_attribute(element, "reloadable")?,
                    private: bool_attribute(element, "private")?,
                    deprecated: bool_attribute(element, "deprecated")?.then(Vec::new),
                    obsoletes: attribute(element, "obsoletes")?,
                    kind: "string".into(),
                    ..Parameter::default()
                };
                self.metadata.parameters.push(parameter);
            }
            ("parameter", "content") => {
                let (kind, default) = (attribute(element, "type")?, attribute(element, "default")?);
                if let Some(parameter) = self.metadata.parameters.last_mut() {
                    parameter.kind = kind.unwrap_or_else(|| "string".into());
                    parameter.default = default;
                }
            }
            ("content", "option") => {
                let value = attribute(element, "value")?;
                if let Some(parameter) = self.metadata.parameters.last_mut() {
                    parameter.choices.extend(value);
                }
            }
            ("parameter", "deprecated") => {
                if let Some(parameter) = self.metadata.parameters.last_mut() {
                    parameter.deprecated = Some(Vec::new());
                }
            }
            ("deprecated", "replaced-with") => {
                let new = attribute(element, "name")?;
                if let Some(parameter) = self.metadata.parameters.last_mut() {
                    parameter.deprecated.get_or_insert_default().extend(new);
                }
            }
            ("actions", "action") => self.metadata.actions.push(ActionSpec {
                name: attribute(element, "name")?.unwrap_or_default(),
                timeout: attribute(element, "timeout")?.as_deref().and_then(parse_timeout),
                interval: attribute(element, "interval")?.as_deref().and_then(duration::parse),
                depth: attribute(element, "depth")?.and_then(|depth| depth.parse().ok()),
                role: attribute(element, "role")?,
                automatic: bool_attribute(element, "automatic")?,
                on_target: bool_attribute(element, "on_target")?,
            }),
            _ => {}
        }
        Ok(())
    }

    fn close_element(&mut self) {
        let Some(element) = self.open_elements.pop() else { return };
        let text = std::mem::take(&mut self.text);
        let text = text.trim();
        let metadata = &mut self.metadata;
        // Keep only the first of several translated descriptions, which in practice is English.
        let target = match (self.open_elements.last().map(String::as_str), element.as_str()) {
            (Some("resource-agent"), "version") if !text.is_empty() => {
                metadata.standard = text.to_owned();
                return;
            }
            (Some("resource-agent"), "shortdesc") => Some(&mut metadata.shortdesc),
            (Some("resource-agent"), "longdesc") => Some(&mut metadata.longdesc),
            (Some("parameter"), "shortdesc") => {
                metadata.parameters.last_mut().map(|p| &mut p.shortdesc)
            }
            (Some("parameter"), "longdesc") => {
                metadata.parameters.last_mut().map(|p| &mut p.longdesc)
            }
            _ => None,
        };
        if let Some(target) = target.filter(|target| target.is_empty()) {
            text.clone_into(target);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::process::metadata::ParameterFault;

    const VIP: &str = r#"<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="Vip" version="1.2">
  <version>1.1</version>
  <longdesc lang="en">Holds an address &amp; announces it.</longdesc>
  <shortdesc lang="en">an address</shortdesc>
  <shortdesc lang="de">eine Adresse</shortdesc>
  <parameters>
    <parameter name="ip" unique-group="address" required="1">
      <shortdesc>the address</shortdesc><content type="string"/>
    </parameter>
    <parameter name="mode" reloadable="1">
      <content type="select" default="fast"><option value="fast"/><option value="safe"/></content>
    </parameter>
    <parameter name="address" unique="true"><deprecated><replaced-with name="ip"/></deprecated>
      <content type="string"/></parameter>
    <parameter name="secret" private="1"><content type="string" default="&lt;none&gt;"/></parameter>
  </parameters>
  <actions>
    <action name="start" timeout="20s"/><action name="reload-agent" timeout="20"/>
    <action name="monitor" timeout="20s" interval="10s" depth="0"/>
    <action name="monitor" timeout="1min" interval="500ms" role="Promoted"/>
  </actions>
  <special tag="unknown"><nested/></special>
</resource-agent>
"#;

    #[test]
    fn metadata_is_parsed() {
        let m = Metadata::parse(VIP).unwrap();
        assert_eq!((m.name.as_str(), m.standard.as_str()), ("Vip", "1.1"));
        assert_eq!(m.longdesc, "Holds an address & announces it.");
        assert_eq!(m.shortdesc, "an address");
        let ip = m.parameter("ip").unwrap();
        assert!(ip.required && !ip.unique && !ip.reloadable);
        assert_eq!(ip.unique_group.as_deref(), Some("address"));
        assert_eq!(m.parameter("address").unwrap().deprecated, Some(vec!["ip".into()]));
        let secret = m.parameter("secret").unwrap();
        assert!(secret.private);
        assert_eq!(m.secret_parameters().collect::<Vec<_>>(), ["secret"]);
        let fixed: Vec<&str> = m.restart_parameters().unwrap().collect();
        assert!(fixed.contains(&"ip") && !fixed.contains(&"mode"), "{fixed:?}");
        assert_eq!(secret.default.as_deref(), Some("<none>"));
        assert_eq!(m.actions[2].interval, Some(Duration::from_secs(10)));
        assert_eq!(m.actions[3].interval, Some(Duration::from_millis(500)));
        assert_eq!(m.actions[3].timeout, Some(Duration::from_secs(60)));
        assert_eq!(m.actions[3].role.as_deref(), Some("Promoted"));
        assert!(m.supports_action("start") && !m.supports_action("promote"));
        assert!(m.is_reloadable("mode") && !m.is_reloadable("ip"));
    }

    #[test]
    fn all_parameter_errors_are_reported() {
        let m = Metadata::parse(VIP).unwrap();
        assert_eq!(m.validate_params([("ip", "10.0.0.1"), ("mode", "safe")]), []);
        assert_eq!(
            m.validate_params([("address", "10.0.0.1")]),
            [],
            "the old name stands for the new"
        );
        assert_eq!(
            m.validate_params([("mdoe", "fast"), ("mode", "slow"), ("zzzzzzzz", "1")]),
            [
                ParameterFault::Unknown { name: "mdoe".into(), meant: Some("mode".into()) },
                ParameterFault::NotAllowed {
                    name: "mode".into(),
                    choices: vec!["fast".into(), "safe".into()]
                },
                ParameterFault::Unknown { name: "zzzzzzzz".into(), meant: None },
                ParameterFault::Missing("ip".into()),
            ]
        );
    }

    #[test]
    fn invalid_metadata_is_rejected() {
        let deep = "<resource-agent>".to_owned() + &"<x>".repeat(100);
        for (xml, message) in [
            ("", "truncated"),
            ("plain text", "truncated"),
            ("<html/>", "but must be <resource-agent>"),
            ("<resource-agent><parameters>", "truncated"),
            ("<resource-agent><parameters></resource-agent>", ""),
            ("<resource-agent>&bomb;</resource-agent>", "unknown entity 'bomb'"),
            (deep.as_str(), "too deeply"),
        ] {
            match Metadata::parse(xml) {
                Err(MetadataParseError { what: actual, .. }) => {
                    assert!(actual.contains(message), "{xml:.40}: {actual}");
                }
                other => panic!("{xml:.40}: {other:?}"),
            }
        }
    }
}
