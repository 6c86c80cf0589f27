/** Characters that no shell gives a meaning. A leading `=` has one in zsh. */
const PLAIN_WORD = /^(?!=)[\w@%+=:,./-]+$/

/**
 * `value` as one word of a command that we print, quoted if a shell would change it. People paste
 * these commands, and an unquoted `app/${revision}` then names all of `app`.
 */
export function shellWord(value: string | number): string {
  const text = String(value)
  return PLAIN_WORD.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`
}
