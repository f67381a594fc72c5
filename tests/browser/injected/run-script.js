// Defines `runScript()`, for `shortcut.py`.

/**
 * Runs a script as ChromeDriver would. It throws whenever ChromeDriver must decide.
 * In the JSON texts, an element is an object whose `$element` is an index into the list beside the text.
 * @param {Function} script
 * @param {string} parameters The script's arguments, as JSON.
 * @param {Element[]} given
 * @returns {Promise<[string, ...Element[]]>} The result as JSON, and its elements.
 */
globalThis.runScript = async (script, parameters, given) => {
  if (document.readyState !== 'complete') throw new Error('The page is loading.');
  if (given.some((element) => !element.isConnected)) throw new Error('An element is stale.');
  const result = await script(...JSON.parse(parameters, (_, value) => given[value?.$element] ?? value));
  const returned = [];
  const text = JSON.stringify(result, function convert(key) {
    const value = this[key]; // before its `toJSON`, which ChromeDriver may ignore
    if (value instanceof Element && value.isConnected) {
      if (!returned.includes(value)) returned.push(value);
      return { $element: returned.indexOf(value) };
    }
    const isPlain = value !== Object(value) || Array.isArray(value) || value.constructor === Object;
    if (!isPlain) throw new Error('Only ChromeDriver can convert this value.');
    return value ?? null;
  });
  return [text, ...returned];
};
