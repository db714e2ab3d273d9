- name: Read the cluster's status again
  ansible.builtin.import_tasks: status.yml

- name: Reconcile the configuration
  run_once: true
  delegate_to: "{{ rota_kolla_members[0] }}"
  vars:
    desired: "{{ lookup('template', 'desired.j2', convert_data=false) }}"
    existing: >-
      {{ (rota_kolla_status.stdout | from_json).resources | map(attribute='id') | map('regex_replace', ':[0-9]+$', '') | list }}
    declared: "{{ desired | regex_findall('(?m)^rota resource create (\\S+)') }}"
  block:
    # Pruning would also delete what was configured by hand before the first run.
    - name: Delete the resources that are no longer wanted
      ansible.builtin.command:
        argv: [rota, resource, delete, "{{ item }}"]
      loop: "{{ rota_kolla_resource_ids | select('in', existing) | reject('in', declared) | list }}"
      register: rota_kolla_deleted
      changed_when: true

    - name: Report the resources that would be deleted
      ansible.builtin.debug:
        msg: "{{ item.item }} would be deleted"
      loop: "{{ rota_kolla_deleted.results if ansible_check_mode else [] }}"
      loop_control:
        label: "{{ item.item }}"
      changed_when: true

    - name: Configure the resources
      ansible.builtin.import_tasks: apply.yml
      vars:
        owner: kolla

    - name: Restart the notifier with its new credentials
      ansible.builtin.command: rota resource restart kolla-masakari-notifier
      when:
        - rota_kolla_masakari and 'kolla-masakari-notifier' in existing
        - rota_kolla_members | map('extract', hostvars, 'rota_kolla_credentials') | select('changed') | list | length > 0
      changed_when: true

- name: Add the compute hosts as remote nodes
  ansible.builtin.include_tasks: join_remote.yml
  when: rota_kolla_masakari and inventory_hostname in rota_kolla_computes

- name: Wait for the resulting actions
  ansible.builtin.command: rota wait
  run_once: true
  delegate_to: "{{ rota_kolla_members[0] }}"
  changed_when: false
