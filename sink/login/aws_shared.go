package login

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"cdcd/textfile"
)

// fromSharedFiles reads a profile from the AWS CLI's credentials and config files.
func (a *AWS) fromSharedFiles(profile string) (Credentials, error) {
	home := a.lookupEnv("HOME")
	if home == "" && a.getenv == nil {
		home, _ = os.UserHomeDir() // without a home directory the files are simply not found
	}
	section := "profile " + profile
	if profile == "default" {
		section = profile
	}
	for _, from := range []struct{ path, section string }{
		{cmp.Or(a.lookupEnv("AWS_SHARED_CREDENTIALS_FILE"), filepath.Join(home, ".aws", "credentials")), profile},
		{cmp.Or(a.lookupEnv("AWS_CONFIG_FILE"), filepath.Join(home, ".aws", "config")), section},
	} {
		text, err := textfile.Read(from.path)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return Credentials{}, err
		}
		values := parseSection(string(text), from.section)
		c := Credentials{ID: values["aws_access_key_id"], Secret: values["aws_secret_access_key"], Session: values["aws_session_token"]}
		if c.ID != "" && c.Secret != "" {
			return c, nil
		}
	}
	return Credentials{}, errTryNextSource
}

// parseSection returns the key-value pairs in one section of an INI file.
func parseSection(text, section string) map[string]string {
	values, inSection := map[string]string{}, false
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		if name, ok := strings.CutPrefix(line, "["); ok {
			name, _, _ = strings.Cut(name, "]")
			inSection = strings.Join(strings.Fields(name), " ") == section
			continue
		}
		if name, value, ok := strings.Cut(line, "="); ok && inSection && line[0] != '#' && line[0] != ';' {
			values[strings.ToLower(strings.TrimSpace(name))] = strings.TrimSpace(value)
		}
	}
	return values
}
