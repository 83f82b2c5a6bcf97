package property

import (
	"regexp"
	"strings"
)

// The column.mask.hash properties contain a salt in their name. No other property name is
// secret.

// cutSalt splits the name of a column.mask.hash property into its public part and the salt. If
// ".with.salt." is missing or misspelt, everything after the prefix is treated as the salt.
func cutSalt(name string) (public, salt string, ok bool) {
	const begins, salted = "column.mask.hash.", ".with.salt."
	if !strings.HasPrefix(name, begins) {
		return name, "", false
	}
	if i := strings.Index(name, salted); i >= 0 {
		return name[:i+len(salted)], name[i+len(salted):], true
	}
	return begins, name[len(begins):], true
}

// anySalt matches ".salt.", which precedes the secret salt in a column.mask.hash property name,
// even if the rest of the name is misspelt.
var anySalt = regexp.MustCompile(`(?i)\.salt\.`)

// cutMisspelt splits a misspelt column.mask.hash property name into its public part and the
// secret salt. If the name lacks ".salt.", everything after its third dot is treated as the
// salt.
func cutMisspelt(name string) (public, salt string, ok bool) {
	if at := anySalt.FindStringIndex(name); at != nil {
		return name[:at[1]], name[at[1]:], true
	}
	words := strings.SplitN(name, ".", 4)
	if len(words) < 4 || !strings.HasPrefix(strings.ToLower(name), "column.mask") || strings.EqualFold(words[2], "with") {
		return name, "", false
	}
	return strings.TrimSuffix(name, words[3]), words[3], true
}

// PublicName returns a property name that is safe to display. It masks the secret salt in a
// column.mask.hash name, even if the name is misspelt.
func PublicName(name string) string {
	public, salt, ok := cutSalt(name)
	if !ok {
		public, salt, ok = cutMisspelt(name)
	}
	if ok && (hasLiteralText(salt) || containsSealed(salt)) {
		return public + mask
	}
	return name
}

// looksLikeColumnMask reports whether an unknown property was probably meant to mask or
// truncate columns. Ignoring it would expose their values.
func looksLikeColumnMask(name string) bool {
	name = strings.ToLower(name)
	return strings.HasPrefix(name, "column.mask") || strings.HasPrefix(name, "column.truncate") || strings.Contains(name, ".with.salt.")
}

// resolveName resolves ${provider:…} references in the salt of a column.mask.hash property
// name. Other names are returned unchanged.
func (r References) resolveName(name string) (string, error) {
	public, salt, ok := cutSalt(name)
	if !ok {
		return name, nil
	}
	resolved, err := r.ResolveKey(salt)
	if err != nil {
		return name, err
	}
	return public + resolved, nil
}

// hasLiteralSalt reports whether a column.mask.hash property name contains its salt in plain
// text, rather than encrypted or as a ${provider:…} reference.
func hasLiteralSalt(name string) bool {
	_, salt, ok := cutSalt(name)
	return ok && hasLiteralText(salt) && !containsSealed(salt)
}

// sealName encrypts the salt in a column.mask.hash property name, if the salt is in plain text.
func (k Key) sealName(connector, name string) (string, error) {
	if !hasLiteralSalt(name) {
		return name, nil
	}
	public, salt, _ := cutSalt(name)
	sealed, err := k.seal(connector, public, salt)
	return public + sealed, err
}

// openName decrypts the salt in a column.mask.hash property name, if sealName encrypted it.
func (k Key) openName(connector, name string) (string, error) {
	public, salt, ok := cutSalt(name)
	if !ok || !containsSealed(salt) {
		return name, nil
	}
	opened, err := k.open(connector, public, salt)
	return public + opened, err
}

// maskName masks the salt in a column.mask.hash property name, and appends asterisks until the
// result is not a key of m. Otherwise, names that differ only in their salt would collide.
func maskName(m Map, name string) string {
	name = PublicName(name)
	for _, taken := m[name]; taken; _, taken = m[name] {
		name += mask[:1]
	}
	return name
}
