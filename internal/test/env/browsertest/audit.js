/* global axe */

// The value of this script is the result of Tab.Audit.
(async () => {
  const { violations } = await axe.run({ resultTypes: ["violations"] });
  const findings = violations.flatMap((rule) =>
    rule.nodes.map((node) => `${rule.id}: ${node.target}: ${node.failureSummary}`),
  );

  // An element that scrolls or clips its content does so by design.
  for (const element of document.querySelectorAll("html, body *:not(svg *)")) {
    const excess = element.scrollWidth - element.clientWidth;
    if (element.clientWidth > 1 && excess > 1 && getComputedStyle(element).overflowX === "visible") {
      findings.push(`overflow: ${excess} px in ${element.outerHTML.slice(0, 120)}`);
    }
  }
  return findings;
})();
