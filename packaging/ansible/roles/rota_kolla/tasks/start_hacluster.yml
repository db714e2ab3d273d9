- name: Start hacluster
  ansible.builtin.systemd:
    name: "kolla-{{ item }}-container"
    state: started
    enabled: true
  loop: [hacluster_corosync, hacluster_pacemaker, hacluster_pacemaker_remote]
  when: item in rota_kolla_containers

- name: Start the host monitor
  ansible.builtin.systemd:
    name: kolla-masakari_hostmonitor-container
    state: started
    enabled: true
  when: "'masakari_hostmonitor' in rota_kolla_containers"
