package edit

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/internal/hide"
)

// UnknownNote differs from every configuration.
const UnknownNote = "{}"

// maxPartBytes limits each part of the note.
const maxPartBytes = 64 << 10

// settings holds the results of [config.Config.ColumnRules] and [config.Config.Routing].
type settings struct {
	Rules   part `json:"rules"`
	Routing part `json:"routing"`
}

type part struct {
	Text   string `json:"text,omitempty"` // "" if it is unknown
	Digest string `json:"digest"`
	secret bool
}

// IsProperty reports whether a property can change how a column is hidden.
func IsProperty(name string) bool {
	return strings.HasPrefix(name, "column.") || config.IsRoutingProperty(name)
}

func settingsOf(cfg *config.Config) (s settings) {
	s.Rules.Text, s.Rules.secret = cfg.ColumnRules()
	s.Routing.Text, s.Routing.secret = cfg.Routing()
	s.Rules.Digest, s.Routing.Digest = digest(s.Rules.Text), digest(describeHiders(s.Routing.Text, cfg.Filter.Lineage()))
	return s
}

// Encode returns the note for a configuration. It returns the previous note if that is equivalent,
// because each encryption has another result.
func Encode(cfg *config.Config, key property.Key, previous string) string {
	s := settingsOf(cfg)
	for _, p := range []*part{&s.Rules, &s.Routing} {
		if p.secret {
			p.Text, _ = key.SealText(cfg.Name, p.Text) // without a key, only the digest remains
		}
		if len(p.Text) > maxPartBytes {
			p.Text = ""
		}
	}
	note, _ := json.Marshal(s) // it has only strings
	if decode(cfg.Name, key, previous) == decode(cfg.Name, key, string(note)) {
		return previous
	}
	return string(note)
}

func decode(connector string, key property.Key, note string) (s settings) {
	_ = json.Unmarshal([]byte(note), &s) // a damaged note differs from every configuration
	for _, p := range []*part{&s.Rules, &s.Routing} {
		p.Text, _ = key.OpenText(connector, p.Text) // cluster.secret may have changed
	}
	return s
}

// digest has only 16 bits, so that it cannot confirm a guess of a secret.
func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:2])
}

// describeHiders returns the settings of the transforms up to the last one that can mask or remove a
// field or header. The earlier ones determine which fields and topics it sees.
func describeHiders(routing string, view *hide.View) string {
	if view == nil {
		return ""
	}
	values, _ := url.ParseQuery(routing) // config.Config.Routing wrote it
	under := func(group, alias string) url.Values {
		selected := url.Values{}
		for name, value := range values {
			if option, ok := strings.CutPrefix(name, group+"."+strings.TrimSpace(alias)+"."); ok {
				selected[option] = value
			}
		}
		return selected
	}
	var steps []string
	for _, alias := range slices.Backward(strings.FieldsFunc(values.Get("transforms"), func(r rune) bool { return r == ',' })) {
		options := under("transforms", alias)
		if len(steps) == 0 {
			kind, class := view.Rules.Steps[strings.TrimSpace(alias)].Kind, options.Get("type")
			changesHeaders := strings.Contains(class, "HeaderFrom") || strings.Contains(class, "DropHeaders") // neither alone is a [hide.Step]
			if kind != hide.RemovesFields && kind != hide.MasksKey && kind != hide.MasksValue && !changesHeaders {
				continue
			}
			options.Del("renames") // they apply after the removal
		}
		steps = append(steps, options.Encode(), under("predicates", options.Get("predicate")).Encode())
	}
	return strings.Join(steps, " ")
}
