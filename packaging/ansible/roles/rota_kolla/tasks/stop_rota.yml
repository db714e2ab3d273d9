- name: Remove the compute hosts from the cluster
  when:
    - not rota_kolla_masakari and inventory_hostname in rota_kolla_computes and rota_kolla_status.rc == 0
    - ansible_facts.hostname in (rota_kolla_status.stdout | from_json).remotes | default([]) | map(attribute='name')
  block:
    - name: Remove the remote node
      ansible.builtin.command:
        argv: [rota, cluster, node, remove-remote, "{{ ansible_facts.hostname }}"]
      delegate_to: "{{ rota_kolla_members[0] }}"
      changed_when: true
      throttle: 1

    - name: Delete its fence device
      ansible.builtin.command:
        argv: [rota, stonith, delete, "fence-{{ ansible_facts.hostname }}"]
      delegate_to: "{{ rota_kolla_members[0] }}"
      changed_when: true
      throttle: 1

    - name: Stop rota-remoted
      ansible.builtin.systemd:
        name: rota-remoted
        state: stopped
        enabled: false

- name: Stop the cluster
  when: not rota_kolla_present and rota_kolla_status.rc == 0 and inventory_hostname in rota_kolla_members
  vars:
    others: >-
      {{ (rota_kolla_status.stdout | from_json).resources | rejectattr('agent', 'match', 'stonith:|ocf:pacemaker:remote$')
         | map(attribute='id') | map('regex_replace', ':[0-9]+$', '') | reject('in', rota_kolla_resource_ids) | unique | list }}
  block:
    - name: Report the resources that keep the cluster running
      ansible.builtin.debug:
        msg: "Rota keeps running, because it also has {{ others | join(', ') }}"
      run_once: true
      when: others | length > 0

    - name: Stop rotad
      ansible.builtin.systemd:
        name: rotad
        state: stopped
        enabled: false
      when: others | length == 0
