# The host monitor stops first on all hosts, or it would have the compute hosts evacuated.
- name: Stop the host monitor
  ansible.builtin.systemd:
    name: kolla-masakari_hostmonitor-container
    state: stopped
    enabled: false
  when: "'masakari_hostmonitor' in rota_kolla_containers"

- name: Stop hacluster
  ansible.builtin.systemd:
    name: "kolla-{{ item }}-container"
    state: stopped
    enabled: false
  loop: [hacluster_pacemaker_remote, hacluster_pacemaker, hacluster_corosync]
  when: item in rota_kolla_containers
