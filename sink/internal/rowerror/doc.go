// Package rowerror marks the encoding errors that the values of one row cause. Only a marked
// error can become a dead letter. Every other error stops or restarts the connector.
//
// Row errors include a failed conversion or expression, an invalid geometry, a computed topic name
// that is invalid or partition that is negative, a computed null in a required field, and an outbox
// payload that the format cannot express. A missing field or partition, an invalid schema, an
// expression's timeout and the limits of regular expressions are not row errors.
//
// The delete and the create of a key change are rejected separately. An update that corrects a row
// can be rejected too, because its before image contains the old value.
package rowerror
