//! No input makes the reader panic, and whatever it accepts survives writing and reading.

use proptest::prelude::*;
use rota_cib::date::{self, DateSpec};
use rota_cib::validate::validate;
use rota_cib::zone::Zone;
use rota_cib::{failures, suggest, value, xml};

use crate::common;

/// Reads, and if that works writes and reads again.
fn check_refused_or_round_trips(document: &[u8]) -> Result<(), TestCaseError> {
    let Ok(cib) = xml::read(document) else { return Ok(()) };
    let written = xml::write(&cib);
    match xml::read(written.as_bytes()) {
        Ok(again) => prop_assert_eq!(&again, &cib),
        Err(error) => prop_assert!(false, "{error}: {}: {written}", error.problem),
    }
    validate(&cib.config);
    Ok(())
}

fn full_schema_document() -> Vec<u8> {
    let file = common::corpus_documents().into_iter().find(|path| path.ends_with("everything.xml"));
    file.and_then(|path| std::fs::read(path).ok()).unwrap_or_default()
}

/// Pieces of documents, legal and not.
const XML_FRAGMENTS: [&str; 24] = [
    "<cib validate-with=\"pacemaker-3.9\">",
    "<cib validate-with=\"none\" epoch='1'>",
    "</cib>",
    "<configuration>",
    "</configuration>",
    "<resources>",
    "</resources>",
    "<group id=\"g\">",
    "</group>",
    "<primitive id=\"p\" class=\"ocf\" provider=\"x\" type=\"y\"/>",
    "<status>",
    "</status>",
    "<node_state id=\"1\" uname=\"&#x41;&amp;\">",
    "</node_state>",
    "<lrm><lrm_resources>",
    "</lrm_resources></lrm>",
    "<lrm_resource id=\"a\"><lrm_rsc_op id=\"x\" call-id=\"many\" rc-code=\"-\"/></lrm_resource>",
    "<constraints><rsc_location id=\"l\" score=\"INFINITY\"/>",
    "</constraints>",
    "<!-- x -->",
    "<?pi?>",
    "&lt;",
    " \n",
    "<rule id=\"r\"><date_expression id=\"d\" operation=\"date_spec\"><date_spec id=\"s\"/></date_expression></rule>",
];

proptest! {
    #[test]
    fn arbitrary_bytes_are_refused_or_round_trip(bytes in prop::collection::vec(any::<u8>(), 0..200)) {
        check_refused_or_round_trips(&bytes)?;
    }

    #[test]
    fn arbitrary_attributes_are_refused_or_round_trip(value in "\\PC*", name in "[a-z-]{1,8}") {
        let document = format!("<cib {name}=\"{value}\"/>");
        check_refused_or_round_trips(document.as_bytes())?;
    }

    #[test]
    fn shuffled_fragments_are_refused_or_round_trip(
        pieces in prop::collection::vec(prop::sample::select(&XML_FRAGMENTS[..]), 0..20)
    ) {
        check_refused_or_round_trips(pieces.concat().as_bytes())?;
    }

    /// Includes extreme dates.
    #[test]
    fn value_parsers_never_panic(
        text in "\\PC{0,12}", dates in "[0-9TZW:+ -]{0,24}", now in any::<i64>(), offset in any::<i32>()
    ) {
        value::parse_bool(&text);
        value::parse_score(&text);
        value::parse_duration(&text);
        value::parse_duration(&format!("PT{text}"));
        date::parse(&text, &Zone::fixed(offset));
        if let Some(moment) = date::parse(&dates, &Zone::fixed(offset)) {
            date::add_duration(moment, &[("months".into(), text.as_str().into())]);
        }
        date::ctime(now);
        for (name, range) in [("hours", "9-16"), ("years", "2020-"), ("weekdays", dates.as_str())] {
            if let Some(calendar) = DateSpec::parse(&[(name.into(), range.into())]) {
                calendar.matches(now, &Zone::fixed(offset));
                calendar.next_change(now, &Zone::fixed(offset));
            }
        }
        failures::parse_name(&format!("fail-count-{text}"));
        suggest::closest_match(&text, ["stonith-enabled", dates.as_str()]);
    }

    /// The document that uses the whole schema, with bytes changed, cut out and doubled.
    #[test]
    fn damaged_documents_are_refused_or_round_trip(
        changes in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 0..4),
        cut in any::<Option<(prop::sample::Index, u8)>>(),
        twice in any::<Option<(prop::sample::Index, u8)>>(),
    ) {
        let mut bytes = full_schema_document();
        for (at, value) in changes {
            let at = at.index(bytes.len());
            bytes[at] = value;
        }
        if let Some((at, length)) = cut {
            let at = at.index(bytes.len());
            let end = (at + usize::from(length)).min(bytes.len());
            bytes.drain(at..end);
        }
        if let Some((at, length)) = twice {
            let at = at.index(bytes.len());
            let end = (at + usize::from(length)).min(bytes.len());
            let piece = bytes[at..end].to_vec();
            bytes.splice(end..end, piece);
        }
        check_refused_or_round_trips(&bytes)?;
    }
}
