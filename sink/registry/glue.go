package registry

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"cdcd/internal/base/glueframe"
	"cdcd/internal/cloud/awsauth"
)

// Glue holds the settings of a registry in AWS Glue. A subject is the name of a Glue schema.
type Glue struct {
	Registry             string
	Region, Endpoint     string // optional
	RoleARN, SessionName string // an optional role to assume

	Compatibility, Description string // for the schemas that the client creates
}

// Level returns the level that corresponds to g.Compatibility, or "" if g is nil.
func (g *Glue) Level() Level {
	if g == nil {
		return ""
	}
	return Level(strings.Replace(g.Compatibility, "_ALL", "_TRANSITIVE", 1))
}

// object is a JSON object in a request.
type object = map[string]any

// glueVersion holds the members of Glue's responses that describe a schema version.
type glueVersion struct {
	SchemaVersionID, SchemaDefinition string
	Status                            string
	SchemaVersionStatus               string // replaces Status in the response of CreateSchema
}

// GlueVersion is like [Client.ID], but returns the UUID that records contain. It requires Config.Glue.
func (c *Client) GlueVersion(ctx context.Context, s Schema) ([16]byte, error) {
	id, err := c.ID(ctx, s)
	if err != nil {
		return [16]byte{}, err
	}
	return c.uuidOf(id), nil
}

// FetchGlueVersion is like [Client.Fetch] for a UUID. It requires Config.Glue.
func (c *Client) FetchGlueVersion(ctx context.Context, uuid [16]byte) (string, error) {
	id := glueframe.UUID(uuid).String()
	v, err := c.callGlue(ctx, Schema{Subject: "with the id " + id}, "GetSchemaVersion", object{"SchemaVersionId": id})
	if err == nil && v.SchemaDefinition == "" {
		err = c.refuse(Schema{Subject: "with the id " + id}, "the response has no schema; check the endpoint")
	}
	return v.SchemaDefinition, err
}

func (c *Client) uuidOf(id int64) glueframe.UUID {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.uuids[id]
}

// findGlue resolves a schema version, and returns its index in c.uuids.
func (c *Client) findGlue(ctx context.Context, s Schema) (int64, error) {
	definition := object{"SchemaId": object{"RegistryName": c.cfg.Glue.Registry, "SchemaName": s.Subject}, "SchemaDefinition": s.Text}
	v, err := c.callGlue(ctx, s, "GetSchemaByDefinition", definition)
	isNew := hasStatus(err, http.StatusNotFound) && c.cfg.Find == Register
	if isNew {
		v, err = c.registerGlue(ctx, s, definition)
	}
	if err != nil {
		return 0, err
	}
	uuid, ok := glueframe.ParseUUID(v.SchemaVersionID)
	if !ok {
		return 0, c.refuse(s, "the response has no schema version; check the endpoint")
	}
	if err := c.awaitAvailable(ctx, s, v); err != nil {
		return 0, err
	}
	if isNew {
		// Consumers do not need the metadata. Java also continues without it, so a role may lack the permission.
		ctx, cancel := context.WithTimeout(ctx, c.cfg.Patience/5)
		defer cancel()
		_, _ = c.callGlue(ctx, s, "PutSchemaVersionMetadata", object{
			"SchemaVersionId": v.SchemaVersionID, "MetadataKeyValue": object{"MetadataKey": "x-amz-meta-transport", "MetadataValue": s.Association.Topic},
		})
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.uuids = append(c.uuids, uuid)
	return int64(len(c.uuids) - 1), nil
}

// registerGlue adds a version or creates the schema. It tries them in this order, because a lookup
// has one error code for a missing version and a missing schema.
func (c *Client) registerGlue(ctx context.Context, s Schema, definition object) (glueVersion, error) {
	v, err := c.callGlue(ctx, s, "RegisterSchemaVersion", definition)
	if !hasStatus(err, http.StatusNotFound) {
		return v, err
	}
	g := c.cfg.Glue
	v, err = c.callGlue(ctx, s, "CreateSchema", object{
		"RegistryId": object{"RegistryName": g.Registry}, "SchemaName": s.Subject, "SchemaDefinition": s.Text,
		"DataFormat": "AVRO", "Compatibility": g.Compatibility, "Description": g.Description,
	})
	if hasStatus(err, http.StatusConflict) { // another producer has just created it
		return c.callGlue(ctx, s, "RegisterSchemaVersion", definition)
	}
	return v, err
}

// awaitAvailable waits for Glue's asynchronous compatibility check.
func (c *Client) awaitAvailable(ctx context.Context, s Schema, v glueVersion) error {
	v.Status = cmp.Or(v.Status, v.SchemaVersionStatus)
	return c.retryCall(ctx, s, func(ctx context.Context) (bool, error) {
		if v.Status == "PENDING" {
			if retryable, err := c.sendGlue(ctx, s, "GetSchemaVersion", object{"SchemaVersionId": v.SchemaVersionID}, &v); err != nil {
				return retryable, err
			}
		}
		switch v.Status {
		case "AVAILABLE":
			return false, nil
		case "PENDING", "DELETING":
			return true, fmt.Errorf("schema version %s has the status %s in AWS Glue, and is not available", v.SchemaVersionID, v.Status)
		}
		return false, c.refuse(s, "schema version %s has the status %.20q; relax the schema's compatibility in AWS Glue, and delete that version", v.SchemaVersionID, v.Status)
	})
}

func (c *Client) callGlue(ctx context.Context, s Schema, action string, in object) (v glueVersion, err error) {
	err = c.retryCall(ctx, s, func(ctx context.Context) (bool, error) { return c.sendGlue(ctx, s, action, in, &v) })
	return v, err
}

// sendGlue sends one request. Glue responds to most errors with status 400, so the result has the
// status that other registries use.
func (c *Client) sendGlue(ctx context.Context, s Schema, action string, in object, out *glueVersion) (retryable bool, err error) {
	g := c.cfg.Glue
	err = awsauth.Client{
		Region: g.Region, Endpoint: g.Endpoint, Proxy: c.cfg.Proxy, Provider: &c.awsCredentials, MaxResponseBytes: maxBodySize,
		Identity: awsauth.Options{RoleARN: g.RoleARN, SessionName: g.SessionName, STSRegion: g.Region},
	}.CallGlue(ctx, action, in, out)
	if err == nil {
		return false, nil
	}
	refused := &RefusedError{Name: c.cfg.Name, Subject: s.Subject}
	if denied, ok := errors.AsType[*awsauth.Error](err); ok && denied.Refused {
		refused.Reason, refused.loginRejected = err.Error(), true
		return false, refused
	}
	if errors.Is(err, awsauth.ErrNoRegion) {
		// If the connector has published before, the instance metadata may be briefly unavailable.
		refused.Reason, refused.unavailable = "cannot determine the AWS region; set "+c.cfg.Name+".region or AWS_REGION", true
		return false, refused
	}
	err = fmt.Errorf("glue:%s: %w", action, err)
	response, ok := errors.AsType[*awsauth.ResponseError](err)
	if !ok || isTransient(response.Status) {
		return true, err
	}
	refused.Status, refused.Reason = response.Status, fmt.Sprintf("glue:%s returned %s", action, response.Code)
	switch strings.TrimSuffix(response.Code, "Exception") {
	case "Throttling", "ConcurrentModification", "OperationTimeout", "InternalService":
		return true, err
	case "EntityNotFound":
		refused.Status, refused.hint = http.StatusNotFound, "check region and registry.name"
		if c.cfg.Find != Register {
			refused.hint += ", and register the schema or set schemaAutoRegistrationEnabled=true"
		}
	case "AlreadyExists":
		refused.Status = http.StatusConflict
	case "AccessDenied":
		refused.Status, refused.hint = http.StatusForbidden, "allow this action in the IAM policy"
		if action == "GetSchemaVersion" { // a request by UUID names no resource
			refused.hint += `, with "Resource": "*"`
		}
	case "UnrecognizedClient", "InvalidSignature", "ExpiredToken":
		refused.Status, refused.loginRejected, refused.hint = http.StatusUnauthorized, true, "check the AWS credentials and the system clock"
	case "InvalidInput", "Validation":
		refused.hint = "check that the schema has at most 170 KB, that its compatibility is not DISABLED, and that its names are valid (schema.name.adjustment.mode=avro)"
	case "ResourceNumberLimitExceeded":
		refused.hint = "delete unused schema versions, or raise the quota"
	default: // a gateway's 404 must not count as a missing schema
		refused.Status, refused.Reason, refused.unavailable = 0, err.Error()+"; check the endpoint", true
	}
	return false, refused
}
