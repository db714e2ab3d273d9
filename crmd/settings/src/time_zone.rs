//! The host's time zone, from `TZ` or `/etc/localtime`.

use jiff::Timestamp;
use jiff::tz::TimeZone;
use rota_cib::zone::Zone;

/// Daylight saving transitions are computed up to the year 2100, beyond the horizon of date rules.
const HORIZON_S: i64 = 4_102_444_800;

/// The system time zone, or UTC if it cannot be determined. The daemon reads it once at startup.
pub fn system_zone() -> Zone {
    let zone = local_time_file().or_else(|| TimeZone::try_system().ok());
    zone.map(|zone| offset_table(&zone)).unwrap_or_default()
}

/// The zone of `/etc/localtime`, unless `TZ` overrides it. jiff would first list the whole time zone database.
fn local_time_file() -> Option<TimeZone> {
    if std::env::var_os("TZ").is_some() {
        return None;
    }
    TimeZone::tzif("Local", &std::fs::read("/etc/localtime").ok()?).ok()
}

/// Converts a time zone into a table of its UTC offsets since 1970.
fn offset_table(zone: &TimeZone) -> Zone {
    let changes = zone
        .following(Timestamp::UNIX_EPOCH)
        .map(|change| (change.timestamp().as_second(), change.offset().seconds()))
        .take_while(|(at, _)| *at < HORIZON_S);
    Zone::new(zone.to_offset(Timestamp::UNIX_EPOCH).seconds(), changes.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_zone_without_summer_time_has_one_offset() {
        let tokyo = TimeZone::posix("JST-9").unwrap();
        assert_eq!(offset_table(&tokyo), Zone::fixed(9 * 3600));
    }

    #[test]
    fn a_zone_with_daylight_saving_time_has_a_table_of_offsets() {
        let berlin = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap();
        let zone = offset_table(&berlin);
        // 2026-03-29 and 2026-10-25, 01:00 UTC.
        assert_eq!(zone.next_change(1_767_225_600), Some(1_774_746_000));
        assert_eq!(zone.offset_at(1_774_745_999), 3600);
        assert_eq!(zone.offset_at(1_774_746_000), 7200);
        assert_eq!(zone.next_change(1_774_746_000), Some(1_792_890_000));
        assert_eq!(zone.offset_at(1_792_890_000), 3600);
    }
}
