// Package soaktest checks that the costs of the cdcd binary do not grow with its age. CDCD_TEST_ALL=1
// enables 100,000 DDL statements and a compressed year. Both print their figures with -v.
package soaktest
