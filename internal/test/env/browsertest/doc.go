// Package browsertest drives headless Chromium in tests.
//
// CDCD_CHROMIUM names the browser; by default it is found on PATH. The browser can reach only
// 127.0.0.1.
//
// package-lock.json pins axe-core, and eslint and TypeScript for make lint. npm installs them
// from the machine's configured registry into the cache of package fetch. They run on Node.js 18,
// the version in Debian 12. To change one, run this command in this directory:
//
//	npm install --package-lock-only --save-exact NAME@VERSION
package browsertest
