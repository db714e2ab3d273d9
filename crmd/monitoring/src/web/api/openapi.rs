//! Builds the OpenAPI description. `schemars` derives the schemas from the handlers' types.

use axum::http::Method;
use schemars::JsonSchema;
use schemars::r#gen::{SchemaGenerator, SchemaSettings};
use serde_json::{Value, json};

use super::JSON;
use crate::web::error::RequestError;

const ERRORS: [(&str, &str); 9] = [
    ("400", "The request is malformed"),
    ("401", "The token is missing, unknown, expired or revoked"),
    ("403", "The token or its user lacks permission"),
    ("404", "A named object does not exist"),
    ("409", "The ID is in use, or another change interfered"),
    ("422", "The command was refused, or did not reach the requested state"),
    ("429", "The token's rate limit is exceeded"),
    ("500", "The command could not be run to its end"),
    ("503", "The node is busy, is shutting down or has no quorum"),
];

pub(super) struct Description {
    schemas: SchemaGenerator,
    document: Value,
}

impl Description {
    pub fn new() -> Self {
        let mut settings = SchemaSettings::draft2019_09();
        settings.definitions_path = "#/components/schemas/".to_owned();
        let document = json!({
            "openapi": "3.1.0",
            "info": { "title": "Rota", "version": "1" },
            "security": [{ "token": [] }],
            "components": { "securitySchemes": { "token": { "type": "http", "scheme": "bearer" } } },
        });
        let mut description = Self { schemas: settings.into_generator(), document };
        let content = description.content::<RequestError>();
        for (status, meaning) in ERRORS {
            description.document["components"]["responses"][status] =
                json!({ "description": meaning, "content": content });
        }
        description
    }

    /// Describes an operation that returns `T`.
    pub fn add_operation<T: JsonSchema>(
        &mut self,
        method: &Method,
        path: &str,
        id: &str,
        summary: &str,
    ) -> &mut Value {
        let mut responses = json!({
            "200": { "description": "Success", "content": self.content::<T>() },
            "413": { "description": "The request is too large" },
        });
        for (status, _) in ERRORS {
            responses[status] = json!({ "$ref": format!("#/components/responses/{status}") });
        }
        let operation = &mut self.document["paths"][path][method.as_str().to_lowercase()];
        *operation = json!({ "operationId": id, "summary": summary, "responses": responses });
        operation
    }

    pub fn request_body<T: JsonSchema>(&mut self) -> Value {
        json!({ "required": true, "content": self.content::<T>() })
    }

    pub fn render(mut self) -> String {
        self.document["components"]["schemas"] = json!(self.schemas.definitions());
        format!("{:#}\n", self.document)
    }

    fn content<T: JsonSchema>(&mut self) -> Value {
        json!({ JSON: { "schema": self.schemas.subschema_for::<T>() } })
    }
}
