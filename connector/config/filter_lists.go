package config

import (
	"errors"
	"net/url"
	"strings"

	"cdcd/connector/property"
	"cdcd/internal/java"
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

// Lists returns the database and table lists in the stored format that [ParseLists] reads. The
// text is secret if a list uses a ${provider:…} reference.
func (f *Filter) Lists() (text string, secret bool) { return f.listsText, f.listsSecret }

// ParseLists returns a Filter with the lists that [Filter.Lists] encoded. The error does not
// quote the text.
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
	return f, nil
}
