// Package topiclist lets the check of a sink return the existing topics. The request is passed in the
// context, because the types of package target are public API.
package topiclist
