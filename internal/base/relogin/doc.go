// Package relogin replaces the credentials that a server has refused, and spaces out the attempts with
// them, so that a rotated password neither stalls a connector nor floods its server with refused logins.
package relogin
