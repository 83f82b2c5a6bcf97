package advice

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/internal/routing"
	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/internal/base/tablepattern"
	"cdcd/internal/base/topiclist"
	"cdcd/internal/hide/helper"
	"cdcd/internal/mark"
	"cdcd/schema"
	"cdcd/sink/shape"
	"cdcd/sink/target"
	"cdcd/source"
)

const (
	maxTopicsPerCommand = 20
	maxTableName        = 64
)

// confidence is the strength of the evidence that a topic is a helper table's.
type confidence int

const (
	unrelated confidence = iota
	probable             // the original is missing, or the table exists and may be in use
	leftover             // the original exists, and the helper does not
)

// ExamineHelperTopics adds warnings about the topics of online schema changes' helper tables to r.
func ExamineHelperTopics(ctx context.Context, cfg config.Config, captured []*schema.Table, list *topiclist.List, r *target.Report) {
	topics, err := findHelperTopics(ctx, cfg, captured, list.Names)
	if err := cmp.Or(list.Err, err); err != nil {
		r.Facts = append(r.Facts, fmt.Sprintf("the topics of helper tables were not checked: %v", err))
	}
	for names := range slices.Chunk(topics[leftover], maxTopicsPerCommand) {
		r.Found = append(r.Found, event.Finding{
			Text: "these topics are named after helper tables of online schema changes, and may contain hidden data; delete them unless a consumer needs them: " + strings.Join(names, ", "),
			Fix:  list.DeleteCommand(names),
		})
	}
	for names := range slices.Chunk(topics[probable], maxTopicsPerCommand) {
		r.Found = append(r.Found, event.Finding{
			Text: "these topics probably belong to helper tables of online schema changes, and may contain hidden data: " + strings.Join(names, ", "),
			Fix:  "a real table can have such a name too, so read each topic, and delete it only if it is an unused copy",
		})
	}
}

func findHelperTopics(ctx context.Context, cfg config.Config, captured []*schema.Table, topics []string) (map[confidence][]string, error) {
	if len(topics) == 0 || len(captured) == 0 {
		return nil, nil
	}
	s, err := newHelperSearch(ctx, cfg, captured)
	if err != nil {
		return nil, err
	}
	found := map[string]confidence{}
	for _, topic := range topics {
		if c := s.rateTopic(topic); c != unrelated && !routing.IsAuxiliary(&cfg, topic) {
			found[topic] = c
		}
	}
	for _, c := range cfg.Format.Contracts {
		delete(found, c.Topic)
	}
	if len(found) == 0 {
		return nil, nil
	}
	// Routing or replaced characters can give a real table the same topic.
	for _, t := range s.tables {
		limit := unrelated
		if s.isHelper(t.ID) {
			limit = probable
		}
		for _, topic := range s.listTopics(t) {
			found[topic] = min(found[topic], limit)
		}
	}
	groups := map[confidence][]string{}
	for _, topic := range slices.Sorted(maps.Keys(found)) {
		groups[found[topic]] = append(groups[found[topic]], topic)
	}
	return groups, nil
}

// helperSearch recognizes the topics of helper tables, which usually no longer exist. Routing cannot be
// inverted, so it tries each part of a topic as a table name, and checks that such a table has that topic.
type helperSearch struct {
	tables []*schema.Table            // also those that are not captured, because their helpers may have been
	byName map[string][]*schema.Table // by name, and by its form in a topic
	listed map[string]bool            // the literal entries of table.include.list, in lower case
	routes []*routing.Topics          // with and without transforms, which may have been added later

	samples map[string]*schema.Table         // by database, a definition that replaces a missing original's
	rated   map[string]map[string]confidence // the results of rateName
}

func newHelperSearch(ctx context.Context, cfg config.Config, captured []*schema.Table) (_ *helperSearch, err error) {
	s := &helperSearch{byName: map[string][]*schema.Table{}, listed: listLiteralEntries(cfg.Filter)}
	s.samples, s.rated = map[string]*schema.Table{}, map[string]map[string]confidence{}
	if s.tables, err = listAllTables(ctx, cfg.Source(), captured); err != nil {
		return nil, err
	}
	for _, t := range s.tables {
		if s.samples[t.ID.Database] == nil || len(t.Key) > 0 {
			s.samples[t.ID.Database] = t
		}
		for _, name := range slices.Compact([]string{t.ID.Name, shape.AdjustTopic(t.ID.Name, false)}) {
			s.byName[name] = append(s.byName[name], t)
		}
	}
	cfg.Format.HasChangeTopic, cfg.Format.CaptureColumn = nil, nil
	plain := cfg
	plain.Format.Transforms = nil
	for _, c := range []*config.Config{&cfg, &plain} {
		routes, err := routing.NewTopics(ctx, c)
		if err != nil {
			return nil, err
		}
		s.routes = append(s.routes, routes)
	}
	return s, nil
}

func listLiteralEntries(filter *config.Filter) map[string]bool {
	text, _ := filter.Lists()
	lists, _ := url.ParseQuery(text) // the filter's own lists are valid
	entries, _ := java.ParseMatcher(lists.Get("table.include.list"))
	names := map[string]bool{}
	for _, re := range entries.Items() {
		if id, ok := config.LiteralName(re.Pattern()); ok {
			names[strings.ToLower(id.String())] = true
		} else if name, ok := tablepattern.Literal(re.Pattern()); ok {
			names[strings.ToLower(name)] = true
		}
	}
	return names
}

// listAllTables returns the tables that the account can see. Only the captured ones have columns.
func listAllTables(ctx context.Context, login source.Config, captured []*schema.Table) (all []*schema.Table, _ error) {
	login, err := login.Choose(ctx, "")
	if err != nil {
		return nil, err
	}
	srv, err := source.Dial(ctx, login)
	if err != nil {
		return nil, err
	}
	defer srv.Close()
	byID := map[schema.ID]*schema.Table{}
	for _, t := range captured {
		byID[t.ID] = t
	}
	rows, err := srv.Query(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE TABLE_TYPE <> 'VIEW'")
	for _, row := range rows {
		if id := (schema.ID{Database: row[0].String, Name: row[1].String}); !config.IsSystemDatabase(id.Database) {
			all = append(all, cmp.Or(byID[id], &schema.Table{ID: id}))
		}
	}
	return all, err
}

func (s *helperSearch) rateTopic(topic string) (c confidence) {
	for _, name := range listNameCandidates(topic) {
		if helper.Originals(name) == nil && !helper.MayBeTruncated(name) {
			continue
		}
		if s.rated[name] == nil {
			s.rated[name] = s.rateName(name)
		}
		c = max(c, s.rated[name][topic])
	}
	return c
}

// rateName returns the topics that a helper with this name would have in each database.
func (s *helperSearch) rateName(name string) map[string]confidence {
	topics := map[string]confidence{}
	for _, sample := range s.samples {
		t := *sample
		t.ID.Name = name
		if s.listed[strings.ToLower(t.ID.String())] {
			continue
		}
		for _, topic := range s.listTopics(&t) {
			topics[topic] = probable
		}
	}
	for _, t := range s.findHelpers(name) {
		for _, topic := range s.listTopics(t) {
			topics[topic] = leftover
		}
	}
	return topics
}

func (s *helperSearch) isHelper(id schema.ID) bool {
	return slices.ContainsFunc(s.findHelpers(id.Name), func(t *schema.Table) bool { return t.ID == id })
}

// findHelpers returns the helpers of existing tables that would have this name in a topic, with their
// originals' definitions. It omits those that the include list names.
func (s *helperSearch) findHelpers(name string) (found []*schema.Table) {
	add := func(name string, original *schema.Table) {
		id := schema.ID{Database: original.ID.Database, Name: name}
		if helper.IsOf(name, original.ID.Name) && !s.listed[strings.ToLower(id.String())] {
			t := *original
			t.ID = id
			found = append(found, &t)
		}
	}
	for _, original := range helper.Originals(name) {
		for _, t := range s.byName[original] {
			add(strings.Replace(name, original, t.ID.Name, 1), t)
		}
	}
	if helper.MayBeTruncated(name) {
		for _, t := range s.tables {
			add(name, t)
		}
	}
	return found
}

func (s *helperSearch) listTopics(t *schema.Table) (topics []string) {
	for _, routes := range s.routes {
		topics = append(topics, routes.ListFixed(t, mark.Output{})...)
	}
	return topics
}

var (
	topicEscape = regexp.MustCompile(`_u[0-9a-f]{4}`)
	topicToken  = regexp.MustCompile(`(?s)[A-Za-z0-9]+|.`)
)

// listNameCandidates returns the parts of a topic that split no word, with and without its escapes.
func listNameCandidates(topic string) (names []string) {
	unescaped := topicEscape.ReplaceAllStringFunc(topic, func(escape string) string {
		r, _ := strconv.ParseUint(escape[2:], 16, 16)
		return string(rune(r))
	})
	for _, text := range slices.Compact([]string{topic, unescaped}) {
		tokens := topicToken.FindAllStringIndex(text, -1)
		for i, first := range tokens {
			for _, last := range tokens[i:min(len(tokens), i+maxTableName)] {
				names = append(names, text[first[0]:last[1]])
			}
		}
	}
	return names
}
