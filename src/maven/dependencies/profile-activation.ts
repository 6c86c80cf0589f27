/** Decides which profiles of a repository POM are active, following Maven 3. */

/** Java's system properties, such as `java.version` and `os.name`. */
export type SystemProperties = ReadonlyMap<string, string>

/** An `<activation>`. All of its conditions must match. */
export type Activation = {
  readonly isDefault: boolean
  readonly jdk: string | undefined
  readonly os: Readonly<Record<OsCondition, string | undefined>> | undefined
  readonly property: { readonly name: string; readonly value: string | undefined } | undefined
  readonly file: Readonly<Record<'exists' | 'missing', string | undefined>> | undefined
}

type OsCondition = 'name' | 'family' | 'arch' | 'version'

/**
 * Returns the profiles whose conditions match or, if none match, the profiles that are active by
 * default.
 */
export function activeProfiles<Profile extends { readonly activation: Activation }>(
  profiles: readonly Profile[],
  system: SystemProperties,
): readonly Profile[] {
  const active = profiles.filter(({ activation }) => isActive(activation, system))
  return active.length > 0 ? active : profiles.filter(({ activation }) => activation.isDefault)
}

/**
 * Returns the system properties of a JVM of the given version. `platform` and `arch` use Node's
 * names.
 */
export function systemPropertiesOf(java: number, platform: string, arch: string): SystemProperties {
  const specification = java <= 8 ? `1.${java}` : String(java)
  const isMac = platform === 'darwin'
  const otherName = platform === 'win32' ? 'Windows 11' : 'Linux'
  const intelArch = isMac ? 'x86_64' : 'amd64'
  return new Map([
    // Include an update number, because a range such as `(17,)` should match all Java 17 updates.
    ['java.version', java <= 8 ? `${specification}.0_1` : `${specification}.0.1`],
    ['java.specification.version', specification],
    ['os.name', isMac ? 'Mac OS X' : otherName],
    ['os.arch', arch === 'arm64' ? 'aarch64' : intelArch],
  ])
}

function isActive({ jdk, os, property, file }: Activation, system: SystemProperties): boolean {
  const conditions = [
    jdk === undefined ? undefined : matchesJdk(jdk, system.get('java.version')),
    os && matchesOs(os, system),
    property && matchesProperty(property, system),
    file && matchesFile(file),
  ]
  return conditions.includes(true) && !conditions.includes(false)
}

function matchesJdk(expected: string, version: string | undefined): boolean {
  if (version === undefined) return false
  if (!/^[[(]/.test(expected)) return evaluate(expected, (prefix) => version.startsWith(prefix))
  // Maven reads only the first interval.
  const [low = '', high = ''] = expected.split(',').map((bound) => bound.trim())
  // A bound without a number, such as the upper bound of `[17,)`, excludes nothing.
  const fromLow = compareJava(version, low)
  if (fromLow === 0) return low.startsWith('[')
  if (fromLow !== undefined && fromLow < 0) return false
  const fromHigh = compareJava(version, high)
  if (fromHigh === 0) return high.endsWith(']')
  return fromHigh === undefined || fromHigh < 0
}

/**
 * Compares Java versions by their first three numbers. Returns undefined if either has no number.
 */
function compareJava(version: string, bound: string): number | undefined {
  const [left, right] = [version, bound].map((text) => text.match(/\d+/g)?.map(Number))
  if (left === undefined || right === undefined) return undefined
  const differences = [0, 1, 2].map((at) => (left[at] ?? 0) - (right[at] ?? 0))
  return differences.find((difference) => difference !== 0) ?? 0
}

function matchesOs(os: NonNullable<Activation['os']>, system: SystemProperties): boolean {
  const actual = (name: string) => system.get(`os.${name}`)?.toLowerCase()
  const specified = Object.entries(os).filter((entry): entry is [string, string] => !!entry[1])
  const matches = ([condition, expected]: [string, string]) =>
    evaluate(expected.toLowerCase(), (text) =>
      condition === 'family' ? isOfFamily(actual('name'), text) : actual(condition) === text,
    )
  return specified.length > 0 && specified.every(matches)
}

function isOfFamily(name: string | undefined, family: string): boolean {
  return (
    name !== undefined && (family === 'unix' ? !name.includes('windows') : name.includes(family))
  )
}

function matchesProperty(
  { name, value }: NonNullable<Activation['property']>,
  system: SystemProperties,
): boolean {
  if (value === undefined) return evaluate(name, (plain) => system.has(plain))
  return evaluate(value, (plain) => system.get(name.replace(/^!/, '')) === plain)
}

/**
 * Evaluates a `<file>` condition. A POM from a repository has no base directory, so Maven ignores
 * relative paths. Absolute paths, such as `${java.home}/../lib/tools.jar`, refer to a build machine
 * and count as missing.
 */
function matchesFile({ exists, missing = '' }: NonNullable<Activation['file']>): boolean {
  return exists === undefined && isAbsolutePath(missing)
}

/**
 * Reports whether a path is absolute, or starts with a property that is a directory on every build
 * machine.
 */
export function isAbsolutePath(path: string): boolean {
  return /^(?:\/|\$\{(?:java\.home|user\.home|env\.JAVA_HOME)\})/.test(path)
}

/** Evaluates a condition with `test`. A leading `!` negates the result. */
function evaluate(condition: string, test: (plain: string) => boolean): boolean {
  return condition.startsWith('!') ? !test(condition.slice(1)) : test(condition)
}
