package connect

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"cdcd/connector/property"
)

// setName sets the name property. It fails if the configuration has a different name.
func (p properties) setName(name string) error {
	if own, named := p.set["name"]; named && own != name {
		return badRequest("Connector name configuration (%s) doesn't match connector name in the URL (%s)", own, name)
	}
	p.set["name"] = name
	return nil
}

// configError is a validation error of one property.
type configError struct{ property, text string }

// requireValid returns an error that lists all validation errors of a configuration.
func (c rest) requireValid(ctx context.Context, name string, p properties) error {
	if err := checkClass(p.set); err != nil {
		return err
	}
	errs := c.findConfigErrors(ctx, name, p)
	if len(errs) == 0 {
		return nil
	}
	lines := []string{fmt.Sprintf("Connector configuration is invalid and contains the following %d error(s):", len(errs))}
	for _, f := range errs {
		lines = append(lines, f.text)
	}
	return &Problem{Code: http.StatusBadRequest, Message: strings.Join(lines, "\n")}
}

// checkClass verifies that connector.class is supported. Its error lists only property names,
// because values may be secret.
func checkClass(config property.Map) error {
	class, found := config["connector.class"]
	if !found {
		return badRequest("Connector config {%s} contains no connector type", strings.Join(publicNames(config), ", "))
	}
	if _, known := connectorClass(class); !known {
		return badRequest("Failed to find any class that implements Connector and which name matches %s, available connectors are: %s",
			class, strings.Join(connectorClasses(), ", "))
	}
	return nil
}

func publicNames(config property.Map) (names []string) {
	for name := range config {
		names = append(names, property.PublicName(name))
	}
	slices.Sort(names)
	return names
}

// findConfigErrors validates each property. If all are valid, it also tests the connection to
// the database server.
func (c rest) findConfigErrors(ctx context.Context, name string, p properties) []configError {
	var all []configError
	for _, name := range p.null {
		if !property.Known(name) {
			all = append(all, configError{name, "Null value can not be supplied as the configuration value."})
		}
	}
	all = append(all, checkName(p.set)...)
	cfg, err := c.Worker.Parse(name, maps.Clone(p.set))
	all = append(all, splitConfigErrors(err)...)
	if len(all) > 0 {
		return all
	}
	ctx, cancel := context.WithTimeout(ctx, clusterTimeout)
	defer cancel()
	if checker, ok := c.Worker.(levelChecker); ok {
		if err := checker.CheckLevel(ctx, name, p.set); err != nil {
			return splitConfigErrors(err)
		}
	}
	if checker, ok := c.Worker.(destinationChecker); ok {
		if err := checker.CheckDestinationEdit(name, p.set); err != nil {
			return splitConfigErrors(err)
		}
	}
	if checker, ok := c.Worker.(contractChecker); ok {
		if err := checker.CheckContractEdit(ctx, name, p.set); err != nil {
			return splitConfigErrors(err)
		}
	}
	if err := c.Worker.Reach(ctx, cfg); err != nil {
		all = append(all, configError{"database.hostname", "Unable to connect: " + err.Error()})
	}
	return all
}

// destinationChecker is a [Worker] that can reject a change of the system that a connector writes to.
type destinationChecker interface {
	CheckDestinationEdit(name string, config property.Map) error
}

// levelChecker is a [Worker] that can reject properties that older nodes do not support during
// a rolling upgrade.
type levelChecker interface {
	// CheckLevel returns a joined error with one [property.Error] for each property that cannot
	// be used until "cdcd cluster finalize" has run.
	CheckLevel(ctx context.Context, name string, config property.Map) error
}

// contractChecker is a [Worker] that can compare a configuration with the stored one.
type contractChecker interface {
	// CheckContractEdit returns a joined error with one [property.Error] for each property that
	// would change a published topic incompatibly.
	CheckContractEdit(ctx context.Context, name string, config property.Map) error
}

func checkName(config property.Map) []configError {
	switch name, found := config["name"]; {
	case !found:
		return []configError{{"name", `Missing required configuration "name" which has no default value.`}}
	case strings.TrimSpace(name) == "":
		return []configError{{"name", fmt.Sprintf("Invalid value %s for configuration name: String may not be empty", name)}}
	case strings.ContainsFunc(name, unicode.IsControl):
		return []configError{{"name", "Invalid value for configuration name: it has control characters"}}
	case name == "." || name == "..":
		return []configError{{"name", fmt.Sprintf("Invalid value %s for configuration name: it cannot be used in a URL path", name)}}
	}
	return nil
}

// splitConfigErrors splits an error of [config.Parse] by property.
func splitConfigErrors(err error) (all []configError) {
	switch inner := err.(type) { //nolint:errorlint // this function walks the error tree itself
	case nil:
	case property.Error:
		all = []configError{{inner.Name, formatPropertyError(inner)}}
	case interface{ Unwrap() []error }:
		for _, one := range inner.Unwrap() {
			all = append(all, splitConfigErrors(one)...)
		}
	case interface{ Unwrap() error }:
		all = splitConfigErrors(errors.Unwrap(err))
	default:
		all = []configError{{"connector.class", err.Error()}}
	}
	return all
}

// formatPropertyError uses Kafka Connect's wording for Connect's properties, and Debezium's for
// the others.
func formatPropertyError(p property.Error) string {
	own, required := property.OfConnect(p.Name), p.Text == property.Required
	switch {
	case own && required:
		return fmt.Sprintf("Missing required configuration %q which has no default value.", p.Name)
	case own:
		return fmt.Sprintf("Invalid value for configuration %s: %s", p.Name, p.Text)
	case required:
		return fmt.Sprintf("The '%s' value is invalid: A value is required", p.Name)
	}
	return fmt.Sprintf("The '%s' value is invalid: %s", p.Name, p.Text)
}
