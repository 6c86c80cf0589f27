/**
 * Parses Maven's command-line options, with short or long names and with attached or separate
 * values. Performs no I/O.
 */

export type MavenOption = {
  readonly short: string
  readonly long: string
  /** Matches other options that start with `short`. */
  readonly lookalikes?: RegExp
}

export const USER_SETTINGS: MavenOption = {
  short: '-s',
  long: '--settings',
  lookalikes: /^-(?:sadp|show-version|strict-checksums)\b/,
}
export const GLOBAL_SETTINGS: MavenOption = { short: '-gs', long: '--global-settings' }
export const POM_FILE: MavenOption = {
  short: '-f',
  long: '--file',
  lookalikes: /^-f(?:ae|f|n|os|ail-.*)$/,
}
export const PROFILES: MavenOption = { short: '-P', long: '--activate-profiles' }
const DEFINE: MavenOption = { short: '-D', long: '--define' }

export function optionValues(args: readonly string[], option: MavenOption): readonly string[] {
  return extractOption(args, option).values
}

export function withoutOption(args: readonly string[], option: MavenOption): readonly string[] {
  return extractOption(args, option).others
}

/** Returns the properties that `-D` defines. The last definition wins. */
export function parseDefinitions(args: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    optionValues(args, DEFINE).map((definition) => {
      const [name = '', ...value] = definition.split('=')
      return [name, value.length === 0 ? 'true' : value.join('=')]
    }),
  )
}

export function withoutProperty(args: readonly string[], name: string): readonly string[] {
  return extractOption(args, DEFINE, (definition) => definition.split('=')[0] === name).others
}

/** Splits `text` at whitespace outside double quotes. */
export function splitWords(text = ''): readonly string[] {
  return text.match(/(?:"[^"\n]*"|\S)+/g) ?? []
}

/** Separates the values of an option from all other arguments. */
function extractOption(
  args: readonly string[],
  { short, long, lookalikes }: MavenOption,
  isWanted = (_value: string) => true,
) {
  // Maven also accepts a long option with one dash.
  const pattern = new RegExp(`^(?:-?${long.slice(1)}(?:=|$)|${short}=?)(.*)`, 's')
  const values: string[] = []
  const others: string[] = []
  for (let index = 0; index < args.length; index++) {
    const arg = args[index] ?? ''
    const inlineValue = lookalikes?.test(arg) ? undefined : pattern.exec(arg)?.[1]
    const takesNextArgument = inlineValue === ''
    const value = takesNextArgument ? args[index + 1] : inlineValue
    if (value === undefined || !isWanted(value)) {
      others.push(arg)
      continue
    }
    values.push(value.replaceAll('"', ''))
    if (takesNextArgument) index += 1
  }
  return { values, others }
}
