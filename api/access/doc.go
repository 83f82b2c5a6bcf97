// Package access authenticates and authorizes HTTP requests. A token or a client certificate
// identifies a user, who has a role. Anonymous callers may read. If no user is configured,
// local callers may also make changes. Cross-origin browser requests are allowed only from the
// listed origins.
package access
