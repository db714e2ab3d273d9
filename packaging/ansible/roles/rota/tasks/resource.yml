- name: Look up {{ rota_item.1.id }}
  ansible.builtin.command:
    argv: [rota, status, query, resource, "{{ rota_item.1.id }}", exists, --quiet]
  register: rota_exists
  failed_when: rota_exists.rc not in [0, 2]
  changed_when: false
  check_mode: false

- name: Configure {{ rota_item.1.id }}
  ansible.builtin.command:
    argv: "{{ ['rota', rota_item.0] + verb + parameters + secret + meta + ([] if exists else one.arguments | default([])) }}"
    stdin: "{{ one.password | default(omit) }}"
  vars:
    one: "{{ rota_item.1 }}"
    exists: "{{ rota_exists.rc == 0 }}"
    verb: "{{ ['update', one.id] if exists else ['create', one.id, one.agent] }}"
    parameters: "{{ (one.parameters | default({})).items() | map('join', '=') | list }}"
    secret: "{{ ['password=-'] if 'password' in one else [] }}"
    meta: "{{ ['meta'] + one.meta.items() | map('join', '=') | list if one.meta | default({}) else [] }}"
  changed_when: false
