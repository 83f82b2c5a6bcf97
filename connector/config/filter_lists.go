package config

import (
	"errors"
	"net/url"
	"slices"
	"strings"

	"cdcd/connector/property"
	"cdcd/internal/base/java"
	"cdcd/schema"
)

// tableLists returns the lists that select tables, by property name.
func (f *Filter) tableLists() map[string]**java.Matcher {
	return map[string]**java.Matcher{
		"database.include.list": &f.databases.include, "database.exclude.list": &f.databases.exclude,
		"table.include.list": &f.tables.include, "table.exclude.list": &f.tables.exclude,
	}
}

func (f *Filter) encodeLists(v property.Values) {
	values := url.Values{}
	for name := range f.tableLists() {
		values.Set(name, strings.TrimSpace(v.Text(name)))
		f.listsSecret = f.listsSecret || v.Reference(name) != ""
	}
	f.listsText = values.Encode()
}

// contractTableKey marks a contract's table in the lists of an archive segment.
const contractTableKey = "contract.table"

// encode returns a suffix for the encoded lists, which is empty without contracts. NUL separates
// the database and the table, because their names may contain any other character.
func (c contractTables) encode() string {
	var pairs []string
	for _, id := range slices.Concat(c...) {
		pairs = append(pairs, "&"+contractTableKey+"="+url.QueryEscape(id.Database+"\x00"+id.Name))
	}
	slices.Sort(pairs)
	return strings.Join(slices.Compact(pairs), "")
}

// Lists returns the database and table lists in the stored format that [ParseLists] reads. The
// text is secret if a list uses a ${provider:…} reference.
func (f *Filter) Lists() (text string, secret bool) { return f.listsText, f.listsSecret }

// ParseLists returns a Filter with the lists that [Filter.Lists] or [Filter.Origin] encoded. The
// error does not quote the text.
func ParseLists(text string) (*Filter, error) {
	invalid := errors.New("no valid include and exclude lists are stored")
	values, err := url.ParseQuery(text)
	if err != nil {
		return nil, invalid
	}
	f := &Filter{listsText: text}
	for name, list := range f.tableLists() {
		if *list, err = java.ParseMatcher(values.Get(name)); err != nil || !values.Has(name) {
			return nil, invalid
		}
	}
	for _, name := range values[contractTableKey] {
		database, table, _ := strings.Cut(name, "\x00")
		f.contracts = append(f.contracts, []schema.ID{{Database: database, Name: table}})
	}
	return f, nil
}
