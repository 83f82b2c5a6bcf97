package archive

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"cdcd/internal/problem"
	"cdcd/textfile"
)

const keySize = 32

// key is the secret from which each segment's own key is derived.
type key struct {
	id     keyID
	secret []byte
}

// keyID names a key without revealing it.
type keyID [8]byte

func (id keyID) String() string { return hex.EncodeToString(id[:]) }

// KeyID validates a key and returns the name by which segments refer to it.
func KeyID(text string) (string, error) {
	k, err := parseKey(text)
	return k.id.String(), err
}

var keyComment = regexp.MustCompile(`#[^\r\n]*`)

// SplitKeys returns the keys in text, which commas or white space separate. A # starts a comment.
func SplitKeys(text string) []string {
	return strings.Fields(strings.ReplaceAll(keyComment.ReplaceAllString(text, ""), ",", " "))
}

func parseKey(text string) (key, error) {
	secret, err := base64.StdEncoding.DecodeString(strings.TrimSpace(text))
	if err != nil || len(secret) != keySize {
		return key{}, errors.New("must be 32 random bytes in base64, as printed by openssl rand -base64 32")
	}
	mac := hmac.New(sha256.New, secret)
	mac.Write([]byte("cdcd archive key id"))
	return key{keyID(mac.Sum(nil)), secret}, nil
}

func (c Config) loadKeys() ([]key, error) {
	var keys []key
	for i, text := range c.Keys {
		k, err := parseKey(text)
		if err != nil {
			return nil, fmt.Errorf("archive key %d %w", i+1, err)
		}
		keys = append(keys, k)
	}
	if _, err := os.Stat(c.KeyFile); len(keys) > 0 && errors.Is(err, fs.ErrNotExist) {
		return keys, nil
	}
	text, err := textfile.Read(c.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("cdcd.archive.keys is not set, or the generated key is unreadable: %w", err)
	}
	generated, err := parseKey(keyComment.ReplaceAllString(string(text), ""))
	if err != nil {
		return nil, problem.Errorf("archive.key-file", "the archive key file %s is damaged; restore it from a backup", c.KeyFile)
	}
	return append(keys, generated), nil
}

// Prepare creates a single node's default directory and key, if they are needed and missing. It
// reports whether it generated the key. Concurrent calls agree on one key.
func (c Config) Prepare() (generated bool, err error) {
	if c.LocalDir != "" {
		if err := os.MkdirAll(c.LocalDir, 0o700); err != nil {
			return false, fmt.Errorf("create the archive directory: %w", err)
		}
	}
	if _, err := os.Stat(c.KeyFile); len(c.Keys) > 0 || !errors.Is(err, fs.ErrNotExist) {
		return false, nil // Open reports an unreadable file
	}
	switch err := createKeyFile(c.KeyFile); {
	case errors.Is(err, fs.ErrExist):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("create the archive key file: %w", err)
	}
	return true, nil
}

// createKeyFile publishes a complete, durable file with a link, which never replaces another key.
func createKeyFile(path string) error {
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".tmp-")
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(f.Name()) }()
	secret := make([]byte, keySize)
	_, _ = rand.Read(secret) // never fails
	_, err = fmt.Fprintln(f, base64.StdEncoding.EncodeToString(secret))
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := os.Link(f.Name(), path); err != nil {
		return err
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
