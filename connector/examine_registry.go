package connector

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"cdcd/connector/config"
	"cdcd/connector/layout"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
	"cdcd/sink/target"
)

// examineRegistries checks the schema registries of a connector's converters.
func examineRegistries(ctx context.Context, cfg config.Config) (all []CheckResult) {
	// Keys and values usually share a registry, but each converter has its own login and proxy.
	usable := map[string]bool{}
	for _, p := range []shape.Printer{cfg.Format.KeyPrinter, cfg.Format.ValuePrinter} {
		_, err := config.OpenRegistry(ctx, p, func(c registry.Config) (config.SchemaIDs, error) {
			if ok, checked := usable[c.URLs[0]]; ok || !checked {
				r := examineRegistry(ctx, c)
				failed := CheckResult{Report: r}.isFatal()
				if usable[c.URLs[0]] = !failed; failed || !checked {
					all = append(all, CheckResult{"schema registry", r})
				}
			}
			return &layout.SchemaIDs{}, nil
		})
		if err != nil {
			all = append(all, CheckResult{"schema registry", fatalReport(err)})
		}
	}
	return all
}

func examineRegistry(ctx context.Context, c registry.Config) (r target.Report) {
	address := registry.RedactURL(c.URLs[0])
	client := registry.New(c)
	defer client.Close()
	s, err := client.Settings(ctx)
	if refused, ok := errors.AsType[*registry.RefusedError](err); ok {
		reason := refused.Reason
		if refused.Status != 0 {
			reason = fmt.Sprintf("%d %s", refused.Status, reason)
		}
		err = fmt.Errorf("%s; check the URL and the credentials of %s", reason, c.Name)
	} else if unavailable, ok := errors.AsType[*registry.UnavailableError](err); ok {
		err = unavailable.Err
	}
	if err != nil {
		return fatalReport(fmt.Errorf("the schema registry at %s cannot be used: %w", address, err))
	}
	r.Facts = append(r.Facts, "the schema registry is reachable at "+address)
	put := func(path, body string) string {
		login := ""
		if c.OAuth != nil {
			login = "--oauth2-bearer TOKEN "
		} else if c.Header.Get("Authorization") != "" {
			login = "-u USER "
		}
		return fmt.Sprintf("curl %s-X PUT -H 'Content-Type: application/json' -d '%s' %s", login, body, message.ShellWord(c.URLs[0]+path))
	}
	if s.Mode != "" && s.Mode != "READWRITE" && c.Find == registry.Register {
		r.Found = append(r.Found, event.Finding{
			Fatal: true, Text: fmt.Sprintf("the schema registry at %s is in mode %s and rejects new schemas", address, s.Mode),
			Fix: put("/mode", `{"mode": "READWRITE"}`),
		})
	}
	if c.Find == registry.Register && !slices.Contains([]string{"", "BACKWARD", "NONE"}, s.Compatibility) {
		path := "/config"
		body := `{"compatibility": "BACKWARD"}`
		if c.API == registry.Apicurio {
			path, body = "/admin/rules/COMPATIBILITY", `{"type": "COMPATIBILITY", "config": "BACKWARD"}`
		}
		r.Found = append(r.Found, event.Finding{
			Text: fmt.Sprintf("the schema registry at %s uses compatibility %s instead of BACKWARD; it is more likely to reject the new schema after an ALTER TABLE, which stops the connector", address, s.Compatibility),
			Fix:  put(path, body),
		})
	}
	return r
}
