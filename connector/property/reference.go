package property

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"cdcd/internal/cloud/awsauth"
	"cdcd/textfile"
)

// reference matches Kafka's syntax for an externalized value: ${provider:path} or
// ${provider:path:key}.
var reference = regexp.MustCompile(`\$\{([A-Za-z][A-Za-z0-9_-]*):([^}]*)\}`)

// References resolves references such as ${env:NAME} in property values. The zero value reads
// files, environment variables and secret stores, but runs no programs.
type References struct {
	Programs []string // the paths of the programs that ${exec:…} may run

	worker         Map               // contains the config.providers.* settings
	awsCredentials *awsauth.Provider // may be nil
	mustExist      bool              // overrides NotFoundStrategy=ignore
	offline        bool              // see Offline
}

// Resolve replaces the ${provider:…} references in a value, as [Parse] does. It runs no
// ${exec:…} programs.
func Resolve(value string) (string, error) { return References{}.Resolve(value) }

// Resolve replaces each ${provider:…} reference in a value with the string that it refers to.
func (r References) Resolve(value string) (string, error) {
	text, _, err := r.resolve(value, readText)
	return text, err
}

// ResolveKey is like [Resolve] for key material and salts. It does not decode files or strip a
// byte-order mark, because a changed key would produce different hashes and fail to decrypt
// stored values.
func ResolveKey(value string) (string, error) { return References{}.ResolveKey(value) }

// ResolveKey is like the function [ResolveKey], but applies the providers' settings. It runs no
// programs, and a missing secret is always an error.
func (r References) ResolveKey(value string) (string, error) {
	r.Programs, r.mustExist = nil, true
	text, _, err := r.resolve(value, textfile.ReadReferenced)
	return text, err
}

// reader returns the contents of a file.
type reader func(path string) ([]byte, error)

// readText reads the file that a ${file:…} or ${directory:…} reference names, and decodes
// it as text.
func readText(path string) ([]byte, error) {
	data, err := textfile.ReadReferenced(path)
	return textfile.Decode(data), err
}

// resolve replaces the references in a value, and reports whether there were any:
//   - ${env:NAME} is an environment variable.
//   - ${file:/path} is a whole file, without trailing newlines.
//   - ${file:/path:key} is one key of a properties file.
//   - ${directory:/path:name} is a file in a directory.
//   - The other providers query Vault, Kubernetes or AWS, or run an allowed program.
//
// An error names the reference but never its value. A reference with an unknown provider may be
// part of a password, so it is hidden too.
func (r References) resolve(value string, read reader) (text string, hidden bool, err error) {
	var errs []error
	size := 0
	text = reference.ReplaceAllStringFunc(value, func(ref string) string {
		hidden = true
		if size > maxResolvedBytes {
			return ""
		}
		m := reference.FindStringSubmatch(ref)
		s, err := r.callProvider(m[1], m[2], read)
		if size += len(s); size > maxResolvedBytes {
			s, err = "", errResolvedLimit
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", formatReference(m[1], m[2]), err))
		}
		return s
	})
	return text, hidden, errors.Join(errs...)
}

// execProvider is the provider name in ${exec:…}. It is not in the providers map because it
// needs an extra argument, the list of allowed programs.
const execProvider = "exec"

// providers maps each provider name, such as env in ${env:NAME}, to the function that looks up
// the value.
var providers = map[string]func(target string, read reader) (string, error){
	"env":          resolveEnv,
	"file":         resolveFile,
	"directory":    resolveDirectory,
	"dir":          resolveDirectory,
	"vault":        resolveVault,
	"secrets":      kubernetesProvider("secrets"),
	"configmaps":   kubernetesProvider("configmaps"),
	sealedProvider: rejectSealed,
}

func (r References) callProvider(provider, target string, read reader) (string, error) {
	if r.offline && r.isWellFormed(provider, target) {
		return formatReference(provider, target), nil
	}
	if provider == execProvider {
		return runProgram(target, r.Programs)
	}
	from, ok := providers[provider]
	if !ok && r.selectsAWS(provider) {
		return r.resolveAWS(provider, target)
	}
	if !ok {
		return "", errors.New("unknown provider; want env, file, directory, vault, secrets, configmaps, secretsmanager, secretManager, ssm or exec")
	}
	return from(target, read)
}

// formatReference returns ${provider:target} for use in a message. It hides the target if the
// string may be part of a password that only resembles a reference.
func formatReference(provider, target string) string {
	if providers[provider] == nil && provider != execProvider && !isAWSProvider(provider) {
		return "${…}"
	}
	if !isReference(provider, target) {
		return "${" + provider + ":…}"
	}
	return "${" + provider + ":" + target + "}"
}

// isReference reports whether ${provider:target} is a real reference, rather than part of a
// password that resembles one.
func isReference(provider, target string) bool {
	switch provider {
	case sealedProvider:
		return false
	case execProvider:
		return strings.HasPrefix(target, "/")
	case "vault", "secrets", "configmaps":
		_, _, ok := splitPathKey(target)
		return ok
	}
	if isAWSProvider(provider) {
		_, err := parseAWSTarget(target)
		return err == nil
	}
	_, known := providers[provider]
	return known
}

// splitPathKey splits "path:key". Both parts must be non-empty.
func splitPathKey(target string) (path, key string, ok bool) {
	i := strings.LastIndexByte(target, ':')
	if i <= 0 || i == len(target)-1 {
		return "", "", false
	}
	return target[:i], target[i+1:], true
}

// rejectSealed fails for every encrypted ${sealed:…} value, because Key.Open must decrypt
// such values before Parse is called.
func rejectSealed(string, reader) (string, error) {
	return "", errors.New("the value is encrypted with a cluster.secret and has not been decrypted")
}

func resolveFile(target string, read reader) (string, error) {
	if path, key, keyed := strings.Cut(target, ":"); keyed {
		return readFileKey(path, key)
	}
	return readWholeFile(target, read)
}

func resolveDirectory(target string, read reader) (string, error) {
	path, name, named := strings.Cut(target, ":")
	if !named || name != filepath.Base(name) {
		return "", errors.New("malformed reference: want ${directory:/path:name}")
	}
	return readWholeFile(filepath.Join(path, name), read)
}

func resolveEnv(name string, _ reader) (string, error) {
	v, ok := os.LookupEnv(name)
	if !ok {
		return "", fmt.Errorf("environment variable %s is not set", name)
	}
	return v, nil
}

func readWholeFile(path string, read reader) (string, error) {
	b, err := read(path)
	if err != nil {
		return "", err
	}
	return strings.TrimRight(string(b), "\r\n"), nil
}

// readFileKey reads one key of a Java properties file. It accepts "key=value" and "key: value"
// lines, and comments that start with # or !. It unescapes only a doubled backslash, because
// passwords do not use the other escapes.
func readFileKey(path, key string) (string, error) {
	text, err := readText(path)
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(string(text)) {
		line = strings.TrimLeft(strings.TrimRight(line, "\r\n"), " \t\f")
		if line == "" || line[0] == '#' || line[0] == '!' {
			continue
		}
		if k, v, ok := cutProperty(line); ok && k == key {
			return strings.ReplaceAll(v, `\\`, `\`), nil
		}
	}
	return "", fmt.Errorf("%s has no key %s", path, key)
}

func cutProperty(line string) (key, value string, ok bool) {
	i := strings.IndexAny(line, "=:")
	if i < 0 {
		return "", "", false
	}
	return strings.TrimSpace(line[:i]), strings.TrimLeft(line[i+1:], " \t\f"), true
}
