const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[{[]\s*[}\]]|[{}[\],:]|[^\s{}[\],:"]+/g;
const MAX_INDENT = 40;

/**
 * A JSON text with indentation, or undefined if it is not JSON. Only white space changes: parsing and printing would
 * round long numbers, reorder keys and drop repeated ones.
 */
export function indented(text) {
  let depth = 0;
  const line = () => `\n${'  '.repeat(Math.min(depth, MAX_INDENT))}`;
  const spaced = (token) => {
    if (token === '{' || token === '[') {
      depth++;
      return token + line();
    }
    if (token === '}' || token === ']') {
      depth--;
      return line() + token;
    }
    if (token === ',') return token + line();
    if (token === ':') return ': ';
    return token.startsWith('"') ? token : token.replace(/\s/g, '');
  };
  try {
    JSON.parse(text);
    return text.match(TOKEN).map(spaced).join('');
  } catch {
    return undefined;
  }
}
