// `sigil/testing` imports this first. On an older Node, the import of Testcontainers would crash without saying why.
if (Number.parseInt(process.versions.node, 10) < 22)
  throw new Error(`sigil/testing needs Node 22 or newer, this is ${process.versions.node}`);
