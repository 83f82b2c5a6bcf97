// Package web serves the status page under /ui: its routes, sessions and actions. Package view
// renders the HTML.
//
// The package has no access rules of its own. It replaces a valid session cookie with the user's
// token and passes the request to [access.Guard]. An action is an in-process call to the REST
// API, so it has the same roles, timeouts and audit log. The REST API never reads cookies.
//
// There is no session store. Sessions and the results of actions are signed cookies,
// so any node can serve any request.
package web
