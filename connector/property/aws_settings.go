package property

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cdcd/internal/cloud/awsauth"
)

// The Kafka Connect config providers for AWS that cdcd implements.
const (
	mskManagerClass       = "com.amazonaws.kafka.config.providers.SecretsManagerConfigProvider"
	mskParameterClass     = "com.amazonaws.kafka.config.providers.SsmParamStoreConfigProvider"
	communityManagerClass = "com.github.jcustenborder.kafka.config.aws.SecretsManagerConfigProvider"
)

const providersPrefix = "config.providers."

// awsClasses maps each AWS provider's name to its default class. The names are fixed, because all
// nodes and commands must agree on which values are references and which need encryption.
var awsClasses = map[string]string{
	"secretsmanager": mskManagerClass,
	"secretsManager": mskManagerClass,
	"secretManager":  communityManagerClass,
	"ssm":            mskParameterClass,
}

// awsParameters lists each class's parameters, with their values if those are limited.
var awsParameters = map[string]map[string][]string{
	mskManagerClass:       {"region": nil, "endpoint": nil, "NotFoundStrategy": {"fail", "ignore"}, "RawSecretEncoding": {"none", "base64"}},
	mskParameterClass:     {"region": nil, "endpoint": nil, "NotFoundStrategy": {"fail", "ignore"}},
	communityManagerClass: {"aws.region": nil, "aws.access.key": nil, "aws.secret.key": nil, "secret.prefix": nil, "secret.ttl.ms": nil},
}

func isAWSProvider(name string) bool { return awsClasses[name] != "" }

// WithWorker returns a copy of r that applies the config.providers.* settings among a Kafka
// Connect worker's properties, and caches AWS credentials.
func (r References) WithWorker(props map[string]string) References {
	r.worker, r.awsCredentials = props, new(awsauth.Provider)
	return r
}

// CheckProviderSetting reports whether a worker property configures an AWS provider, and returns
// its problem, if any. The problem is not fatal until a reference uses the provider.
func (r References) CheckProviderSetting(name string) (known bool, problem error) {
	rest, ok := strings.CutPrefix(name, providersPrefix)
	provider, setting, _ := strings.Cut(rest, ".")
	if !ok || !r.selectsAWS(provider) {
		return name+"." == providersPrefix, nil
	}
	if err := r.checkAWSSetting(provider, setting, r.worker[name]); err != nil || setting != "param.secret.ttl.ms" {
		return true, err
	}
	return true, errors.New(ttlWarning)
}

func (r References) providerClass(provider string) string {
	return cmp.Or(strings.TrimSpace(r.worker[providersPrefix+provider+".class"]), awsClasses[provider])
}

// selectsAWS reports whether a provider has the name or the class of an AWS provider.
func (r References) selectsAWS(provider string) bool {
	return isAWSProvider(provider) || awsParameters[r.providerClass(provider)] != nil
}

func (r References) checkAWSSetting(provider, setting, value string) error {
	parameters := awsParameters[r.providerClass(provider)]
	name, isParameter := strings.CutPrefix(setting, "param.")
	switch choices, known := parameters[name]; {
	case !isAWSProvider(provider):
		return errors.New("unsupported provider name; rename it to secretsmanager, secretManager or ssm, in the worker section and in references")
	case parameters == nil:
		return fmt.Errorf("unsupported provider class; want %s", awsClasses[provider])
	case setting == "class":
	case !isParameter || !known:
		return fmt.Errorf("unknown setting; the provider's parameters are param.%s", strings.Join(slices.Sorted(maps.Keys(parameters)), ", param."))
	case choices != nil && !slices.Contains(choices, strings.TrimSpace(value)):
		return fmt.Errorf("want %s", strings.Join(choices, " or "))
	}
	return nil
}

// readAWSParameters validates a provider's settings, and resolves the references in them.
func (r References) readAWSParameters(provider string) (map[string]string, error) {
	parameters := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(r.worker)) {
		setting, ok := strings.CutPrefix(name, providersPrefix+provider+".")
		if !ok {
			continue
		}
		value, err := Resolve(r.worker[name]) // without the worker's settings, so it cannot loop
		if err := cmp.Or(r.checkAWSSetting(provider, setting, r.worker[name]), err); err != nil {
			return nil, fmt.Errorf("worker.%s: %w", name, err)
		}
		parameters[strings.TrimPrefix(setting, "param.")] = strings.TrimSpace(value)
	}
	if (parameters["aws.access.key"] == "") != (parameters["aws.secret.key"] == "") {
		return nil, fmt.Errorf("worker.%s%s: set both aws.access.key and aws.secret.key, or neither", providersPrefix, provider)
	}
	return parameters, nil
}
