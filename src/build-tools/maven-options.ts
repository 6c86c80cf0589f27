/** Reads the options of Maven's command line, in each form that Maven accepts. Pure. */

export type MavenOption = {
  readonly short: string
  readonly long: string
  /** Other options that begin like `short`. */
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

export function valuesOf(args: readonly string[], option: MavenOption): readonly string[] {
  return split(args, option).values
}

export function withoutOption(args: readonly string[], option: MavenOption): readonly string[] {
  return split(args, option).others
}

/** Returns the properties that `-D` defines. The last definition wins. */
export function definedIn(args: readonly string[]): ReadonlyMap<string, string> {
  return new Map(
    valuesOf(args, DEFINE).map((definition) => {
      const [name = '', ...value] = definition.split('=')
      return [name, value.length === 0 ? 'true' : value.join('=')]
    }),
  )
}

export function withoutProperty(args: readonly string[], name: string): readonly string[] {
  return split(args, DEFINE, (definition) => definition.split('=')[0] === name).others
}

/** Splits at white space outside double quotes. */
export function wordsIn(text = ''): readonly string[] {
  return text.match(/(?:"[^"\n]*"|\S)+/g) ?? []
}

function split(
  args: readonly string[],
  { short, long, lookalikes }: MavenOption,
  isWanted = (_value: string) => true,
) {
  // Maven also accepts a long option with one dash.
  const pattern = new RegExp(`^(?:-?${long.slice(1)}(?:=|$)|${short}=?)(.*)`, 's')
  const values: string[] = []
  const others: string[] = []
  for (let at = 0; at < args.length; at++) {
    const arg = args[at] ?? ''
    const attached = lookalikes?.test(arg) ? undefined : pattern.exec(arg)?.[1]
    const value = attached === '' ? args[at + 1] : attached
    if (value === undefined || !isWanted(value)) {
      others.push(arg)
      continue
    }
    values.push(value.replaceAll('"', ''))
    if (attached === '') at += 1
  }
  return { values, others }
}
