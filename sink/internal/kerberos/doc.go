// Package kerberos implements the client of SASL GSSAPI (RFC 4752) with a keytab.
//
// A ticket is requested when a connection needs one, so a [Login] has no background renewal and
// need not be closed. Each request reads krb5.conf and the keytab again.
//
// Of krb5.conf and its includes, only default_realm, dns_lookup_kdc, each realm's kdc and the
// domain_realm section apply. Brokers in another realm need a direct trust. Ticket caches and
// separate JAAS files are not supported.
//
// During a KDC outage, tickets are used until they expire. A rejected key is retried after 1 to 32
// minutes, because frequent attempts can lock the account; a new key or a restart ends that wait.
package kerberos
