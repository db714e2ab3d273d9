//! `crm_mon --show-description`.

use rota_cib::resource::Resource;
use rota_cib::{Config, Text};
use rota_scheduler::status_tree::ResourceStatus;
use rota_scheduler::status_tree::text::{DisplayOptions, render_instance, render_resource};

/// The lines of a top-level resource, with its description and those of its primitives.
pub(super) fn render(config: &Config, status: &ResourceStatus, options: DisplayOptions) -> String {
    let mut text = render_resource(status, 1, options);
    let instances = status.instances();
    let Some(resource) = instances.iter().find_map(|it| config.top_level_resource(&it.id)) else {
        return text;
    };
    if let Some(description) = collective_description(resource) {
        text = text.replacen(":\n", &format!(" ({}):\n", one_line(description)), 1);
    }
    for instance in instances {
        let primitive = resource.primitives().iter().find(|it| it.id == instance.id);
        if let Some(description) = primitive.and_then(|it| it.description.as_ref()) {
            let line = render_instance(instance, options);
            text = text
                .replace(&format!(" {line}\n"), &format!(" {line} ({})\n", one_line(description)));
        }
    }
    text
}

fn collective_description(resource: &Resource) -> Option<&Text> {
    match resource {
        Resource::Primitive(_) => None,
        Resource::Group(group) => group.description.as_ref(),
        Resource::Clone(clone) => clone.description.as_ref(),
        Resource::Bundle(bundle) => bundle.description.as_ref(),
    }
}

fn one_line(text: &str) -> String {
    text.replace(char::is_control, " ")
}
