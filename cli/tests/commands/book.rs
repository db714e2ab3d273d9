//! The book's list of commands is what help says.

use crate::commands::help;

const HEAD: &str = "\
# Commands

<!-- Made of the rows of the grammar (cli/src/commands); ROTA_BLESS=1 cargo test writes it anew. -->

`rota help AREA` and `man rota` say the same. How they differ from those of `pcs`: [compatibility](compatibility.md#commands-of-pcs).
";

#[test]
fn the_book_has_every_command() {
    let overview = help(&[]).expect("help");
    let (areas, foot) = overview.split_once("\n\n").expect("areas, and what holds for all");
    let mut page = format!("{HEAD}\n```text\n{foot}```\n");
    for line in areas.lines() {
        let (area, about) = line.trim_start_matches("rota ").split_once(" …").expect("an area");
        let forms = help(&["help".to_owned(), area.to_owned()]).expect("its help");
        page += &format!("\n## {area}\n\n{}\n\n```text\n{forms}```\n", about.trim());
    }
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/commands.md");
    if std::env::var_os("ROTA_BLESS").is_some() {
        std::fs::write(path, &page).expect("a writable page");
    }
    let written = std::fs::read_to_string(path).expect("the page");
    assert!(written == page, "docs/commands.md is out of date; ROTA_BLESS=1 writes it anew");
}
