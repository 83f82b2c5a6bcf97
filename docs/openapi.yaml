# What a node of cdcd answers on http.listen. A test compares it with the program.
openapi: 3.1.0
info:
  title: cdcd
  version: "0.3"
  description: Kafka Connect's REST interface, and cdcd's own paths. docs/reference/rest.md says who may do what, and where it differs from Kafka Connect.
security: [{}, {token: []}, {password: []}]
paths:
  /:
    get: {summary: The release of Kafka Connect whose interface this is, responses: {"200": {$ref: "#/components/responses/Done"}}}
  /health:
    get: {summary: Whether the cluster decides things, responses: {"200": {$ref: "#/components/responses/Done"}, "503": {$ref: "#/components/responses/Done"}}}

  /connectors:
    get:
      summary: The names of the connectors, or more of each
      parameters: [{name: expand, in: query, schema: {type: array, items: {enum: [info, status]}}}]
      responses: {"200": {$ref: "#/components/responses/Done"}}
    post:
      summary: Create a connector
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Creation"}}}}
      responses: {"201": {$ref: "#/components/responses/Connector"}, "400": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Error"}}
  /connectors/{name}:
    parameters: [{$ref: "#/components/parameters/name"}]
    get: {summary: A connector with its configuration, responses: {"200": {$ref: "#/components/responses/Connector"}, "404": {$ref: "#/components/responses/Error"}}}
    delete: {summary: Delete a connector; its position stays, responses: {"204": {description: Done}, "404": {$ref: "#/components/responses/Error"}}}
  /connectors/{name}/config:
    parameters: [{$ref: "#/components/parameters/name"}]
    get: {summary: The configuration as it was sent, responses: {"200": {$ref: "#/components/responses/Config"}, "404": {$ref: "#/components/responses/Error"}}}
    put:
      summary: Create a connector, or replace its configuration
      requestBody: {$ref: "#/components/requestBodies/Config"}
      responses: {"200": {$ref: "#/components/responses/Connector"}, "201": {$ref: "#/components/responses/Connector"}, "400": {$ref: "#/components/responses/Error"}}
    patch:
      summary: Replace some properties, and remove those that are null
      requestBody: {$ref: "#/components/requestBodies/Config"}
      responses: {"200": {$ref: "#/components/responses/Connector"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}}
  /connectors/{name}/status:
    parameters: [{$ref: "#/components/parameters/name"}]
    get: {summary: Where a connector and its task stand, responses: {"200": {$ref: "#/components/responses/Status"}, "404": {$ref: "#/components/responses/Error"}}}
  /connectors/{name}/pause:
    parameters: [{$ref: "#/components/parameters/name"}]
    put: {summary: Have a connector run nowhere until it is resumed, responses: {"202": {description: Stored}, "404": {$ref: "#/components/responses/Error"}}}
  /connectors/{name}/resume:
    parameters: [{$ref: "#/components/parameters/name"}]
    put: {summary: Have a connector run, responses: {"202": {description: Stored}, "404": {$ref: "#/components/responses/Error"}}}
  /connectors/{name}/stop:
    parameters: [{$ref: "#/components/parameters/name"}]
    put: {summary: As pause; the position may be changed then, responses: {"204": {description: Stored}, "404": {$ref: "#/components/responses/Error"}}}
  /connectors/{name}/restart:
    parameters:
      - {$ref: "#/components/parameters/name"}
      - {name: includeTasks, in: query, description: Without it nothing begins anew, schema: {type: boolean, default: false}}
      - {name: onlyFailed, in: query, schema: {type: boolean, default: false}}
    post: {summary: Have the task of a connector begin anew, responses: {"202": {$ref: "#/components/responses/Status"}, "204": {description: Done}, "404": {$ref: "#/components/responses/Error"}}}
  /connectors/{name}/tasks:
    parameters: [{$ref: "#/components/parameters/name"}]
    get: {summary: The task and its configuration, responses: {"200": {$ref: "#/components/responses/Done"}, "404": {$ref: "#/components/responses/Error"}}}
    post: {summary: For workers of Kafka Connect among themselves, responses: {"400": {$ref: "#/components/responses/Error"}}}
  /connectors/{name}/fence:
    parameters: [{$ref: "#/components/parameters/name"}]
    put: {summary: For workers of Kafka Connect among themselves, responses: {"400": {$ref: "#/components/responses/Error"}}}
  /connectors/{name}/tasks/{task}/status:
    parameters: [{$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/task"}]
    get: {summary: Where the task stands, responses: {"200": {$ref: "#/components/responses/Done"}, "404": {$ref: "#/components/responses/Error"}}}
  /connectors/{name}/tasks/{task}/restart:
    parameters: [{$ref: "#/components/parameters/name"}, {$ref: "#/components/parameters/task"}]
    post: {summary: Have the task begin anew, responses: {"204": {description: Done}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Error"}}}
  /connectors/{name}/topics:
    parameters: [{$ref: "#/components/parameters/name"}]
    get: {summary: The topics that a connector has written to, responses: {"200": {$ref: "#/components/responses/Done"}}}
  /connectors/{name}/topics/reset:
    parameters: [{$ref: "#/components/parameters/name"}]
    put: {summary: Begin anew with the topics, responses: {"202": {description: Done}}}
  /connectors/{name}/offsets:
    parameters: [{$ref: "#/components/parameters/name"}]
    get: {summary: "The position, as Debezium stores it", responses: {"200": {$ref: "#/components/responses/Offsets"}, "404": {$ref: "#/components/responses/Error"}}}
    patch:
      summary: Have a connector that is stopped go on elsewhere
      requestBody: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Offsets"}}}}
      responses: {"200": {$ref: "#/components/responses/Done"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}}
    delete: {summary: Have a connector that is stopped begin as at a first start, responses: {"200": {$ref: "#/components/responses/Done"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}}}

  /connector-plugins:
    get:
      summary: The classes that a configuration may name
      parameters: [{name: connectorsOnly, in: query, schema: {type: boolean, default: true}}]
      responses: {"200": {$ref: "#/components/responses/Done"}}
  /connector-plugins/{plugin}/config:
    parameters: [{$ref: "#/components/parameters/plugin"}]
    get: {summary: The properties of a class, responses: {"200": {$ref: "#/components/responses/Done"}, "404": {$ref: "#/components/responses/Error"}}}
  /connector-plugins/{plugin}/config/validate:
    parameters: [{$ref: "#/components/parameters/plugin"}]
    put:
      summary: Say what is wrong with a configuration, property by property
      requestBody: {$ref: "#/components/requestBodies/Config"}
      responses: {"200": {$ref: "#/components/responses/Done"}, "400": {$ref: "#/components/responses/Error"}}

  /admin/loggers:
    get: {summary: The levels of the loggers, responses: {"200": {$ref: "#/components/responses/Done"}}}
  /admin/loggers/{logger}:
    parameters: [{name: logger, in: path, required: true, schema: {type: string}}]
    get: {summary: The level of a logger, responses: {"200": {$ref: "#/components/responses/Done"}, "404": {$ref: "#/components/responses/Error"}}}
    put:
      summary: Set the level of a logger and those below it
      parameters: [{name: scope, in: query, schema: {enum: [worker, cluster], default: worker}}]
      requestBody: {required: true, content: {application/json: {schema: {type: object, properties: {level: {enum: [TRACE, DEBUG, INFO, WARN, ERROR, FATAL, "OFF"]}}}}}}
      responses: {"200": {$ref: "#/components/responses/Done"}, "204": {description: Done}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}}

  /connectors/{name}/signals:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      summary: Send a connector a signal of Debezium's
      requestBody: {required: true, content: {application/json: {schema: {type: object, required: [type], properties: {id: {type: string}, type: {type: string}, data: {type: object}}}}}}
      responses: {"202": {$ref: "#/components/responses/Done"}, "400": {$ref: "#/components/responses/Error"}, "404": {$ref: "#/components/responses/Error"}, "409": {$ref: "#/components/responses/Error"}}
  /connectors/{name}/added-tables:
    parameters: [{$ref: "#/components/parameters/name"}]
    post:
      summary: List the tables that a configuration would add without their existing rows, and the commands that snapshot them
      requestBody: {$ref: "#/components/requestBodies/Config"}
      responses: {"200": {$ref: "#/components/responses/Done"}, "400": {$ref: "#/components/responses/Error"}, "500": {$ref: "#/components/responses/Error"}}
  /connectors/{name}/notifications:
    parameters: [{$ref: "#/components/parameters/name"}]
    get: {summary: The last notifications of a connector that this node runs, responses: {"200": {$ref: "#/components/responses/Done"}, "404": {$ref: "#/components/responses/Error"}}}
  /metrics:
    get: {summary: For Prometheus, responses: {"200": {description: Metrics}}}
  /healthz:
    get: {summary: Whether the process lives, responses: {"200": {description: It does}}}
  /readyz:
    get:
      summary: Whether all connectors of the node are reading and writing
      parameters:
        - {name: exclude, in: query, description: Ignore stalled replicas, schema: {type: string, enum: [replication]}}
      responses: {"200": {description: They are}, "503": {description: Why not}}
  /status:
    get: {summary: Where the node and every connector stand, responses: {"200": {$ref: "#/components/responses/Done"}}}

components:
  securitySchemes:
    token: {type: http, scheme: bearer, description: The text of http.token}
    password: {type: http, scheme: basic, description: "The text of http.token as the password, with any user"}
  parameters:
    name: {name: name, in: path, required: true, schema: {type: string}}
    task: {name: task, in: path, required: true, schema: {type: integer}}
    plugin: {name: plugin, in: path, required: true, description: "A class, with or without its package", schema: {type: string}}
  requestBodies:
    Config: {required: true, content: {application/json: {schema: {$ref: "#/components/schemas/Config"}}}}
  responses:
    Done: {description: Done, content: {application/json: {}}}
    Connector: {description: The connector, content: {application/json: {schema: {$ref: "#/components/schemas/Connector"}}}}
    Config: {description: The configuration, content: {application/json: {schema: {$ref: "#/components/schemas/Config"}}}}
    Status: {description: The status, content: {application/json: {schema: {$ref: "#/components/schemas/Status"}}}}
    Offsets: {description: The position, content: {application/json: {schema: {$ref: "#/components/schemas/Offsets"}}}}
    Error: {description: What is wrong, content: {application/json: {schema: {$ref: "#/components/schemas/Error"}}}}
  schemas:
    Config: {type: object, additionalProperties: {type: [string, number, boolean, "null"]}}
    Creation:
      type: object
      required: [name, config]
      properties: {name: {type: string}, config: {$ref: "#/components/schemas/Config"}, initial_state: {enum: [RUNNING, PAUSED, STOPPED]}}
    Connector:
      type: object
      properties:
        name: {type: string}
        config: {$ref: "#/components/schemas/Config"}
        tasks: {type: array, items: {type: object, properties: {connector: {type: string}, task: {type: integer}}}}
        type: {const: source}
    State:
      type: object
      properties:
        state: {enum: [RUNNING, FAILED, PAUSED, STOPPED, UNASSIGNED, RESTARTING]}
        worker_id: {type: string, description: The id of a node}
        version: {type: string}
    Status:
      type: object
      properties:
        name: {type: string}
        connector: {$ref: "#/components/schemas/State"}
        tasks: {type: array, items: {allOf: [{$ref: "#/components/schemas/State"}, {type: object, properties: {id: {type: integer}, trace: {type: string}}}]}}
        type: {const: source}
    Offsets:
      type: object
      required: [offsets]
      properties:
        offsets:
          type: array
          items:
            type: object
            properties:
              partition: {type: object, properties: {server: {type: string, description: topic.prefix}}}
              offset:
                type: [object, "null"]
                properties: {file: {type: string}, pos: {type: integer}, gtids: {type: string}, snapshot: {type: string}}
    Error: {type: object, properties: {error_code: {type: integer}, message: {type: string}}}
