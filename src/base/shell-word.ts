/**
 * Matches a word without characters that are special in any shell. A leading `=` is special in zsh.
 */
const PLAIN_WORD = /^(?!=)[\w@%+=:,./-]+$/

/**
 * Returns `value` as one word of a printed command, quoted if a shell would change it. People paste
 * these commands, and an unquoted `app/${revision}` would then refer to all of `app`.
 */
export function shellWord(value: string | number): string {
  const text = String(value)
  return PLAIN_WORD.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`
}
