//! Command lines as the history records them.

use rota_cib::access::RedactedCommand;

fn command(line: &str) -> RedactedCommand {
    RedactedCommand::new(&line.split('|').map(str::to_owned).collect::<Vec<_>>())
}

#[test]
fn a_command_line_loses_only_its_secrets() {
    for (line, expected) in [
        ("rota|resource|move|web|n2|--wait=5", "rota resource move web n2 --wait=5"),
        ("rota|api|token|create|ci", "rota api token create ci"),
        (
            "rota|stonith|update|f|password=a b,c|ip=x y",
            "rota stonith update f password=******** \"ip=x y\"",
        ),
        ("pcs|resource|update|db|url=mysql://u:Marked@h", "pcs resource update db url=********"),
        (
            "rota|resource|update|db|password=secret-file:/a|passwd=",
            "rota resource update db password=secret-file:/a passwd=",
        ),
        (
            "rota|alert|recipient|add|a|value=https://h/Marked",
            "rota alert recipient add a value=https://h/********",
        ),
        ("crm_resource|-r|db|--move", "crm_resource -r db --move"),
        ("crm_resource|-vMarked|-p|password|--wait", "crm_resource -v******** -p ******** --wait"),
        (
            "crm_resource|--set-parameter=passwd|-v|Marked",
            "crm_resource --set-parameter=******** -v ********",
        ),
        ("stonith_admin|--option=password=Marked", "stonith_admin --option=********"),
        ("cibadmin|-M|-X|<nvpair id='p' value='Marked'/>", "cibadmin -M -X ********"),
        ("rota|tag|create|a\nb", "rota tag create \"a b\""),
    ] {
        assert_eq!(command(line).line(), expected);
    }
}

#[test]
fn an_error_loses_the_secrets_of_its_command() {
    let command = command("rota|resource|update|db|password=Marked|url=amqp://u:Other@h");
    let error = command.redact_error("'Marked' and Other are wrong\nsecond line");
    assert_eq!(error, "'********' and ******** are wrong");
}
