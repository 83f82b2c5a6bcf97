package property

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"cdcd/internal/base/redact"
	"cdcd/internal/problem"
	"cdcd/internal/problem/frozen"
)

const (
	sealedProvider = "sealed"
	// minSecretLength is the minimum length of cluster.secret. Key derivation does not slow
	// down brute-force attacks, so the secret must be random.
	minSecretLength = 16
	// keyPurpose is the HKDF label that separates the encryption key from other keys derived
	// from cluster.secret. Change it if the format of sealed values changes.
	keyPurpose = "cdcd connector/property seal 1"
)

// sealedEncoding is strict and unpadded, so that each ciphertext has exactly one encoding.
var sealedEncoding = base64.RawURLEncoding.Strict()

// Errors from encrypting and decrypting property values.
var (
	errNoKey        = errors.New("cannot encrypt the value without cluster.secret; set it, or use a reference such as ${env:NAME} or ${file:/path}")
	errNoKeyToOpen  = problem.New("config.sealed", "cannot decrypt the value; set cluster.secret ("+frozen.NoKey+")")
	errDoesNotOpen  = problem.New("config.sealed", "cannot decrypt the value; restore the original cluster.secret, or set the property again ("+frozen.WrongKey+")")
	errPartlySealed = errors.New("an encrypted ${sealed:…} must be the entire value, with no text around it")
)

// Key seals (encrypts) and opens (decrypts) the secrets in a configuration so that it can be
// stored safely. Printing or marshalling a Key never reveals it. The zero Key returns an error
// for any value that must be sealed or opened. A Key is safe for concurrent use.
type Key struct {
	// aead returns the cipher. It is a function so that fmt prints only an address: if a Key is
	// an unexported field of another struct, fmt bypasses Format and would print the AES key.
	aead func() cipher.AEAD
	// mac returns the HMAC key for [Key.Digest]. It is a function so that fmt cannot print the
	// key.
	mac func() []byte
	// weak is true if the secret has an obvious pattern.
	weak bool
}

// NewKey deterministically derives a Key from cluster.secret, which all nodes share. The secret
// must have at least 16 bytes and should be random.
func NewKey(secret Secret) (Key, error) {
	if len(secret.Reveal()) < minSecretLength {
		return Key{}, fmt.Errorf("cluster.secret is too short: want a random string of at least %d bytes", minSecretLength)
	}
	key, err := hkdf.Key(sha256.New, []byte(secret.Reveal()), nil, keyPurpose, 32)
	if err != nil {
		return Key{}, fmt.Errorf("derive a key from cluster.secret: %w", err)
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return Key{}, fmt.Errorf("create AES cipher: %w", err)
	}
	aead, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		return Key{}, fmt.Errorf("create AES-GCM cipher: %w", err)
	}
	mac, err := hkdf.Key(sha256.New, []byte(secret.Reveal()), nil, digestPurpose, sha256.Size)
	if err != nil {
		return Key{}, fmt.Errorf("derive a key from cluster.secret: %w", err)
	}
	return Key{func() cipher.AEAD { return aead }, func() []byte { return mac }, isGuessable(secret.Reveal())}, nil
}

// isGuessable reports whether a secret has few distinct characters, repeats a short string, or
// mostly counts upwards. It cannot recognize dictionary words.
func isGuessable(secret string) bool {
	const minDistinct = 6
	distinct, consecutive := map[byte]bool{}, 0
	for i := range len(secret) {
		distinct[secret[i]] = true
		if i > 0 && secret[i] == secret[i-1]+1 {
			consecutive++
		}
	}
	for period := 1; period < minSecretLength && period <= len(secret)/2; period++ {
		if strings.HasPrefix(secret, secret[period:]) {
			return true
		}
	}
	return len(distinct) < minDistinct || consecutive >= len(secret)*3/4
}

// IsWeak reports whether the secret has a pattern that makes it easy to guess.
func (k Key) IsWeak() bool { return k.weak }

// IsZero reports whether k is the zero Key, which means that cluster.secret is not set.
func (k Key) IsZero() bool { return k.aead == nil }

// String returns a fixed string, so that the key cannot be logged.
func (Key) String() string { return redact.Placeholder }

// Format prints a fixed string instead of the key, for every verb and flag.
func (Key) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, redact.Placeholder) }

// MarshalText returns a fixed string, so that the key cannot be serialized.
func (Key) MarshalText() ([]byte, error) { return []byte(redact.Placeholder), nil }

// MarshalJSON returns a fixed JSON string, so that the key cannot be serialized.
func (Key) MarshalJSON() ([]byte, error) { return []byte(`"` + redact.Placeholder + `"`), nil }

// Seal returns a copy of m with all possible secrets encrypted as ${sealed:…}. That includes
// salts in property names. A value is unchanged if it is already encrypted or consists only of
// references such as ${env:NAME}.
//
// A secret can be decrypted only for the same connector and property. Its length is not hidden.
// Encryption is randomized, so decrypt configurations before comparing them.
//
// Seal fails if an already encrypted value cannot be decrypted. The zero Key cannot encrypt, so
// it also fails on plaintext secrets (see [HasLiteralSecrets]). The error joins one [Error] per
// property, sorted by name, and contains no values.
func (k Key) Seal(connector string, m Map) (Map, error) {
	x := tableIndex()
	return mapProperties(connector, m, func(name, value string) (string, string, error) {
		opened, err := k.openName(connector, name)
		if err != nil {
			return name, value, err
		}
		if name, err = k.sealName(connector, name); err != nil {
			return name, value, err
		}
		value, err = k.sealValue(connector, opened, value, x.classifyValue(opened, value))
		return name, value, err
	})
}

func (k Key) sealValue(connector, name, value string, g sensitivity) (string, error) {
	switch {
	case needsOpening(name, value):
		_, err := k.open(connector, name, value)
		return value, err
	case g == secret, g == maybeSecret && !k.IsZero():
		return k.seal(connector, name, value)
	}
	return value, nil
}

// Open returns a copy of m with all ${sealed:…} values decrypted. It leaves references such
// as ${env:NAME} for [Parse] to resolve.
//
// Open fails if a value was modified, or was encrypted with another Key or for another
// connector or property. The error joins one [Error] per property, sorted by name, and contains
// no values.
func (k Key) Open(connector string, m Map) (Map, error) {
	return mapProperties(connector, m, func(name, value string) (string, string, error) {
		name, err := k.openName(connector, name)
		if err != nil || !needsOpening(name, value) {
			return name, value, err
		}
		value, err = k.open(connector, name, value)
		return name, value, err
	})
}

// SaysUnopened reports whether an error message, possibly from another node, is about a sealed
// value that could not be decrypted.
func SaysUnopened(text string) bool { return frozen.QuotesUnopened(text) }

// SealText encrypts a string that belongs to a connector but is not a property.
func (k Key) SealText(connector, text string) (string, error) { return k.seal(connector, "", text) }

// OpenText is the inverse of [Key.SealText]. It returns an unencrypted string unchanged.
func (k Key) OpenText(connector, text string) (string, error) {
	if !containsSealed(text) {
		return text, nil
	}
	return k.open(connector, "", text)
}

func (k Key) seal(connector, name, value string) (string, error) {
	if k.IsZero() {
		return "", errNoKey
	}
	b := k.aead().Seal(nil, nil, []byte(value), additionalData(connector, name)) //nolint:gosec // this AEAD generates its own random nonce
	return "${" + sealedProvider + ":" + sealedEncoding.EncodeToString(b) + "}", nil
}

func (k Key) open(connector, name, value string) (string, error) {
	text, ok := cutSealed(value)
	if !ok {
		return "", errPartlySealed
	}
	if k.IsZero() {
		return "", errNoKeyToOpen
	}
	b, err := sealedEncoding.DecodeString(text)
	if err != nil {
		return "", errDoesNotOpen // err would reveal which character is invalid
	}
	b, err = k.aead().Open(nil, nil, b, additionalData(connector, name))
	if err != nil {
		return "", errDoesNotOpen
	}
	return string(b), nil
}

// additionalData returns the AEAD data that binds an encrypted value to its connector and
// property. The connector name must not contain NUL, which is the separator.
func additionalData(connector, name string) []byte { return []byte(connector + "\x00" + name) }

// HasLiteralSecrets returns the sorted names of the properties that contain a secret in plain
// text. The caller must reject them if it has no Key to encrypt them with.
func HasLiteralSecrets(m Map) []string {
	x := tableIndex()
	var names []string
	for name, value := range m {
		_, sealed := cutSealed(value)
		if hasLiteralSalt(name) || (!sealed && x.classifyValue(name, value) == secret) {
			names = append(names, PublicName(name))
		}
	}
	slices.Sort(names)
	return names
}

// mask is shown instead of a secret, whatever its length.
const mask = "********"

// Mask returns a copy of m that is safe to display. Possible secrets, whether encrypted or not,
// are replaced by asterisks, as are salts in property names. References such as ${env:NAME} are
// unchanged.
func Mask(m Map) Map {
	x := tableIndex()
	masked := make(Map, len(m))
	for _, name := range slices.Sorted(maps.Keys(m)) {
		value := m[name]
		if needsOpening(name, value) || x.classifyValue(name, value) != notSecret {
			value = mask
		}
		masked[maskName(masked, name)] = value
	}
	return masked
}

// Equal reports whether two configurations have the same properties and values. Decrypt both
// with [Key.Open] first, because encrypting a secret twice produces different strings.
func Equal(a, b Map) bool { return maps.Equal(a, b) }

// mapProperties calls the change function for each property in m. It returns a map of the
// resulting names and values, or all errors joined.
func mapProperties(connector string, m Map, change func(name, value string) (string, string, error)) (Map, error) {
	if strings.Contains(connector, "\x00") {
		return nil, errors.New("the connector name contains a NUL character")
	}
	changed := make(Map, len(m))
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(m)) {
		changedName, value, err := change(name, m[name])
		if err != nil {
			errs = append(errs, Error{Name: PublicName(name), Text: err.Error(), Code: problem.Of(err).Code})
		}
		changed[changedName] = value
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return changed, nil
}

// needsOpening reports whether a property's value is or contains an encrypted value.
func needsOpening(name, value string) bool {
	if isVerbatim(name) {
		_, sealed := cutSealed(value) // older releases encrypt unknown properties
		return sealed
	}
	return containsSealed(value)
}

// containsSealed reports whether value contains ${sealed:…}.
func containsSealed(value string) bool {
	return slices.ContainsFunc(reference.FindAllStringSubmatch(value, -1), func(m []string) bool { return m[1] == sealedProvider })
}

// cutSealed returns the encoded ciphertext if value consists of exactly one ${sealed:…}.
func cutSealed(value string) (text string, ok bool) {
	text, begins := strings.CutPrefix(value, "${"+sealedProvider+":")
	text, ends := strings.CutSuffix(text, "}")
	return text, begins && ends && !strings.Contains(text, "}")
}

// hasLiteralText reports whether value contains anything other than ${provider:…} references.
// A reference with an unknown provider is treated as literal text, because it may be a
// password.
func hasLiteralText(value string) bool { return replaceReferences(value, "") != "" }

// replaceReferences replaces each ${provider:…} reference that has a known provider with the
// given marker string.
func replaceReferences(value, marker string) string {
	return reference.ReplaceAllStringFunc(value, func(ref string) string {
		if m := reference.FindStringSubmatch(ref); isReference(m[1], m[2]) {
			return marker
		}
		return ref
	})
}
