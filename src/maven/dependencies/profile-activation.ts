/** Which profiles of a POM from a repository are active, as Maven 3 decides it. */

/** Java's system properties, such as `java.version` and `os.name`. */
export type SystemProperties = ReadonlyMap<string, string>

/** An `<activation>`. All conditions that it has must hold. */
export type Activation = {
  readonly isDefault: boolean
  readonly jdk: string | undefined
  readonly os: Readonly<Record<OsCondition, string | undefined>> | undefined
  readonly property: { readonly name: string; readonly value: string | undefined } | undefined
  readonly file: Readonly<Record<'exists' | 'missing', string | undefined>> | undefined
}

type OsCondition = 'name' | 'family' | 'arch' | 'version'

/** Those whose conditions hold or, if there is none, those that are active by default. */
export function activeProfiles<Profile extends { readonly activation: Activation }>(
  profiles: readonly Profile[],
  system: SystemProperties,
): readonly Profile[] {
  const active = profiles.filter(({ activation }) => isActive(activation, system))
  return active.length > 0 ? active : profiles.filter(({ activation }) => activation.isDefault)
}

/** The properties of a JVM of this version. `platform` and `arch` are named as by Node. */
export function systemPropertiesOf(java: number, platform: string, arch: string): SystemProperties {
  const specification = java <= 8 ? `1.${java}` : String(java)
  const isMac = platform === 'darwin'
  return new Map([
    // Ranges such as `(17,)` are meant for every update of that version.
    ['java.version', java <= 8 ? `${specification}.0_1` : `${specification}.0.1`],
    ['java.specification.version', specification],
    ['os.name', isMac ? 'Mac OS X' : 'Linux'],
    ['os.arch', arch === 'arm64' ? 'aarch64' : isMac ? 'x86_64' : 'amd64'],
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

function matchesJdk(wanted: string, version: string | undefined): boolean {
  if (version === undefined) return false
  if (!/^[[(]/.test(wanted)) return holds(wanted, (prefix) => version.startsWith(prefix))
  // Maven reads only the first interval.
  const [low = '', high = ''] = wanted.split(',').map((bound) => bound.trim())
  const fromLow = compareJava(version, low) ?? 1
  if (fromLow <= 0) return fromLow === 0 && low.startsWith('[')
  const fromHigh = compareJava(version, high) ?? -1
  return fromHigh < 0 || (fromHigh === 0 && high.endsWith(']'))
}

/** By the first three numbers; undefined for a bound without any. */
function compareJava(version: string, bound: string): number | undefined {
  const [these, those] = [version, bound].map((text) => text.match(/\d+/g)?.map(Number))
  if (these === undefined || those === undefined) return undefined
  const differences = [0, 1, 2].map((at) => (these[at] ?? 0) - (those[at] ?? 0))
  return differences.find((difference) => difference !== 0) ?? 0
}

function matchesOs(os: NonNullable<Activation['os']>, system: SystemProperties): boolean {
  const actual = (name: string) => system.get(`os.${name}`)?.toLowerCase()
  const given = Object.entries(os).filter((entry): entry is [string, string] => !!entry[1])
  const matches = ([condition, wanted]: [string, string]) =>
    holds(wanted.toLowerCase(), (text) =>
      condition === 'family' ? isOfFamily(actual('name'), text) : actual(condition) === text,
    )
  return given.length > 0 && given.every(matches)
}

/** Aether runs only on systems of the family `unix`. */
function isOfFamily(name: string | undefined, family: string): boolean {
  return name !== undefined && (family === 'unix' || name.includes(family))
}

function matchesProperty(
  { name, value }: NonNullable<Activation['property']>,
  system: SystemProperties,
): boolean {
  if (value === undefined) return holds(name, (plain) => system.has(plain))
  return holds(value, (plain) => system.get(name.replace(/^!/, '')) === plain)
}

/**
 * A POM from a repository has no directory, so Maven ignores relative paths. Absolute ones name
 * files of a build machine, such as `${java.home}/../lib/tools.jar`, and count as missing.
 */
function matchesFile({ exists, missing = '' }: NonNullable<Activation['file']>): boolean {
  return exists === undefined && isAbsolutePath(missing)
}

/** Also by way of the properties that are directories on every build machine. */
export function isAbsolutePath(path: string): boolean {
  return /^(?:\/|\$\{(?:java\.home|user\.home|env\.JAVA_HOME)\})/.test(path)
}

/** A leading `!` negates the condition. */
function holds(condition: string, test: (plain: string) => boolean): boolean {
  return condition.startsWith('!') ? !test(condition.slice(1)) : test(condition)
}
