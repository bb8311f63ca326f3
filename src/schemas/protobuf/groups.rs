//! A group declares a field and a message at once. Most code wants the two apart.

use super::tree::{Extend, Field, File, Group, Message, TypeName};

/// Returns the file with a field and a message in place of each group. These messages come after the others.
pub fn separated(mut file: File) -> File {
    in_extends(&mut file.extends, &mut file.messages);
    file.messages.iter_mut().for_each(in_message);
    file
}

fn in_message(message: &mut Message) {
    separate(&mut message.groups, &mut message.fields, &mut message.messages);
    for oneof in &mut message.oneofs {
        separate(&mut oneof.groups, &mut oneof.fields, &mut message.messages);
    }
    in_extends(&mut message.extends, &mut message.messages);
    message.messages.iter_mut().for_each(in_message);
}

fn in_extends(extends: &mut [Extend], messages: &mut Vec<Message>) {
    for extend in extends {
        separate(&mut extend.groups, &mut extend.fields, messages);
    }
}

fn separate(groups: &mut Vec<Group>, fields: &mut Vec<Field>, messages: &mut Vec<Message>) {
    for group in groups.drain(..) {
        fields.push(Field {
            label: group.label,
            kind: TypeName::Plain(group.body.name.clone()),
            name: group.body.name.to_lowercase(),
            number: group.number,
            options: group.options,
            is_group: true,
        });
        messages.push(group.body);
    }
}
