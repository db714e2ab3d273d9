//! What `rota cluster report` leaves out.

use crate::cli_cluster::Cluster;

#[test]
fn a_report_omits_current_and_earlier_free_text() {
    let Some(cluster) = Cluster::with_tools() else { return };
    let (rota, directory) = (crate::cli_cluster::rota_program(), cluster.path(""));
    let script = format!(
        "unset OCF_RESOURCE_INSTANCE; cd '{}' && \
         {rota} resource create job ocf:test:x 'check=login as S3CRET-a' port=4711 --disabled --force && \
         {rota} resource update job 'check=login as S3CRET-b' --force && \
         {rota} wait && {rota} cluster report all --config etc && tar -xOzf all.tar.gz",
        directory.display()
    );
    let (code, files) = cluster.run_as_agent(&script);
    assert!(
        code == 0 && files.contains("4711") && files.contains("resource update job"),
        "{files}"
    );
    let leaks = Vec::from_iter(files.lines().filter(|line| line.contains("S3CRET")));
    assert!(leaks.is_empty(), "{leaks:#?}");
}
