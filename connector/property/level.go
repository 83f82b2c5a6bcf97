package property

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"regexp"
	"slices"
	"strings"
)

// CheckLevel rejects properties that the cluster's oldest nodes might ignore or treat
// differently. The level argument is the release that all nodes support: 2 means cdcd 0.2. The
// inherited function reports whether a property comes from the worker section of cdcd.yaml. The
// result joins one [Error] per rejected property.
func (r References) CheckLevel(props Map, inherited func(name string) bool, level int) error {
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(props)) {
		need, feature := awsLevel(name, props[name])
		if need <= level {
			need, feature = r.neededLevel(props, name, inherited(name), level)
		}
		if need > level {
			errs = append(errs, Error{Name: PublicName(name), Text: fmt.Sprintf(
				"%s needs release 0.%d on all nodes; upgrade them, then run: cdcd cluster finalize", feature, need)})
		}
	}
	return errors.Join(errs...)
}

// neededLevel returns the oldest release that supports the property's setting (2 means cdcd
// 0.2), and the feature that requires that release.
//
// The level argument is the release that all nodes support. A ${provider:…} reference is
// resolved only if its value could require a newer release.
func (r References) neededLevel(props Map, name string, inherited bool, level int) (need int, feature string) {
	d, known := tableIndex().find(name)
	value := strings.TrimSpace(props[name])
	if !known || value == "" {
		return 0, ""
	}
	if d.Support == Renamed {
		if p := (parser{props: props, v: Values{index: tableIndex()}}); !p.isRedundant(d) {
			return 2, "the Debezium 1.x name" // cdcd 0.1 rejects Debezium 1.x names
		}
	}
	if d.level > 3 && strings.HasPrefix(name, "producer.override.sasl.") {
		return d.level, "this property" // earlier releases refuse it, even if it has no effect
	}
	if !d.hasEffect() || (d.level > level && r.isExemptOption(props, d)) {
		return 0, ""
	}
	if isVerbatim(name) {
		return d.level, "this property"
	}
	raise := func(l int, part string) {
		if l > need {
			need, feature = l, part
		}
	}
	for _, m := range reference.FindAllStringSubmatch(value, -1) {
		raise(providerLevel(m[1]), "the provider "+m[1])
	}
	newest, levelOf := contentRule(name)
	if max(d.newestLevel(), newest) > level {
		if resolved, err := r.Resolve(value); err == nil {
			value = strings.TrimSpace(resolved)
		}
	}
	raise(levelOf(value))
	if differsBetweenConverters(props, name) {
		raise(2, "setting this option differently for key.converter and value.converter")
	}
	if strings.EqualFold(value, d.Default) {
		return need, feature
	}
	if !d.isTopicGroupOption() { // without topic.creation.groups, every release ignores these
		raise(d.level, "this property")
	}
	for _, item := range splitList(value) {
		raise(d.valueLevels[strings.ToLower(item)], "this value")
	}
	if inherited {
		raise(2, "setting this property in the worker section of cdcd.yaml")
	}
	return need, feature
}

// isExemptOption reports whether an option of level 4 is accepted at every level, because earlier
// releases ignore it and it is unused, or applies only with a class, URL or login of level 4.
func (r References) isExemptOption(props Map, d Definition) bool {
	const sasl = "signal.consumer.sasl."
	if !strings.HasPrefix(d.Name, sasl+"oauthbearer.assertion.") {
		return d.level == 4 && d.conditional
	}
	read := func(name string) string {
		value, _ := r.Resolve(props[name]) // Parse reports the error
		return strings.TrimSpace(value)
	}
	// The signal consumer uses an assertion only if it has no other source of tokens.
	return !containsFold(splitList(read("signal.enabled.channels")), "kafka") || read(sasl+"mechanism") != "OAUTHBEARER" ||
		props[sasl+"oauthbearer.client.credentials.client.secret"] != "" || strings.Contains(read(sasl+"jaas.config"), "clientSecret") ||
		strings.HasPrefix(read(sasl+"oauthbearer.token.endpoint.url"), "file:")
}

// contentRule returns a function that finds the release that a property's free-form value needs,
// and the newest release that it can return.
func contentRule(name string) (newest int, levelOf func(value string) (need int, feature string)) {
	var feature string
	matches := func(string) bool { return false }
	switch {
	case strings.HasSuffix(name, ".sasl.jaas.config"):
		return 4, jaasLevel
	case name == "database.hostname":
		newest, feature, matches = 3, "a port or a list of servers", hasPortOrList
	case strings.HasSuffix(name, ".apicurio.registry.url"):
		newest, feature = 4, "version 3 of Apicurio's API"
		matches = func(url string) bool { return strings.Contains(url, "/apis/registry/v3") }
	}
	return newest, func(value string) (int, string) {
		if matches(value) {
			return newest, feature
		}
		return 0, ""
	}
}

// awsLevel is like neededLevel for references to AWS. They may also occur in a salt, under a
// Debezium 1.x name, or in a custom converter's option, which has no definition.
func awsLevel(name, value string) (need int, feature string) {
	if d, _ := tableIndex().find(name); !Resolves(name) && d.Support != Renamed {
		return 0, ""
	}
	for _, m := range reference.FindAllStringSubmatch(name+"="+value, -1) {
		if isAWSProvider(m[1]) {
			return 3, "the provider " + m[1]
		}
	}
	return 0, ""
}

// jaasLevel is like neededLevel for a value of sasl.jaas.config.
func jaasLevel(value string) (need int, feature string) {
	switch {
	case strings.Contains(value, "Krb5LoginModule"):
		return 4, "Kerberos"
	case newAWSOption.MatchString(value):
		return 3, "an AWS option other than awsProfileName"
	}
	return 0, ""
}

// newAWSOption matches the options in sasl.jaas.config that cdcd 0.2 rejects.
var newAWSOption = regexp.MustCompile(`\saws(Role\w+|Max\w+|StsRegion|ShouldUseFips|AddDefaultProviders)\s*=`)

// hasPortOrList reports whether a value of database.hostname is more than one host.
func hasPortOrList(value string) bool {
	value = reference.ReplaceAllString(value, "")
	_, _, err := net.SplitHostPort(value)
	return err == nil || strings.Contains(value, ",")
}

// newestLevel returns the first cdcd release that supports the property with all of its values.
// For example, 3 means cdcd 0.3.
func (d Definition) newestLevel() int {
	newest := d.level
	for _, l := range d.valueLevels {
		newest = max(newest, l)
	}
	return newest
}

// providerLevel returns the release that added a ${provider:…} provider (2 for cdcd 0.2), or
// 0 if every release has it.
func providerLevel(provider string) int {
	switch provider {
	case "vault", "secrets", "configmaps", execProvider:
		return 2
	}
	return 0
}

// differsBetweenConverters reports whether the named option differs between key.converter and
// value.converter in a way that cdcd 0.1 does not support.
func differsBetweenConverters(props Map, name string) bool {
	option := func(side, option string) string {
		if strings.TrimSpace(props[side+".converter"]) == "" {
			return "" // an option has no effect without its converter
		}
		return strings.ToLower(strings.TrimSpace(props[side+".converter."+option]))
	}
	const decimals, nulls = "decimal.format", "replace.null.with.default"
	switch name {
	case "key.converter." + decimals, "value.converter." + decimals:
		return (option("key", decimals) == "numeric") != (option("value", decimals) == "numeric")
	case "key.converter." + nulls:
		return option("key", nulls) != "" && (option("key", nulls) == "false") != (option("value", nulls) == "false")
	}
	return false
}
