// Import this before modules that read the browser's language: Node.js before 21 has no `navigator`.

globalThis.navigator ??= { language: 'en' };
