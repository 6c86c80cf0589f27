/** Decides which profiles of a repository POM are active, following Maven 3.10. */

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

/** Java 8 writes class files of version 52. */
const CLASS_VERSION_OFFSET = 44

/** Properties that every build has, with values that depend on its machine. */
const ALWAYS_DEFINED =
  /^(?:java\.(?:home|vendor|io\.tmpdir|(?:vm|runtime)\.(?:name|version)|vm\.vendor)|os\.version|user\.(?:name|home|dir)|file\.encoding|line\.separator|maven\.(?:home|version|build\.version)|env\.PATH)$/

/** The project that Maven builds. Its POM and its parents have other rules than a library's. */
export type Project = { readonly packaging: string }

export type ActivationContext = {
  readonly system: SystemProperties
  /** Replaces the expressions in a condition. */
  readonly interpolate: (text: string) => string
  /** Undefined for a library or a BOM, and for their parents. */
  readonly project: Project | undefined
}

/**
 * Returns the profiles whose conditions match or, if none match, the profiles that are active by
 * default. A library's profile with a `<file>` is never active, not even by default.
 */
export function activeProfiles<Profile extends { readonly activation: Activation }>(
  profiles: readonly Profile[],
  context: ActivationContext,
): readonly Profile[] {
  const eligible = context.project ? profiles : profiles.filter((it) => !it.activation.file)
  const active = eligible.filter(({ activation }) => isActive(activation, context))
  return active.length > 0 ? active : eligible.filter(({ activation }) => activation.isDefault)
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
    ['java.vm.specification.version', specification],
    ['java.class.version', `${java + CLASS_VERSION_OFFSET}.0`],
    ['sun.arch.data.model', '64'],
    ['file.separator', platform === 'win32' ? '\\' : '/'],
    ['path.separator', platform === 'win32' ? ';' : ':'],
    ['os.name', isMac ? 'Mac OS X' : otherName],
    ['os.arch', arch === 'arm64' ? 'aarch64' : intelArch],
  ])
}

function isActive({ jdk, os, property, file }: Activation, context: ActivationContext): boolean {
  const { system, interpolate } = context
  const conditions = [
    jdk === undefined ? undefined : matchesJdk(interpolate(jdk), system.get('java.version')),
    os && matchesOs(os, context),
    property && matchesProperty(property, context),
    file && matchesFile(file),
  ]
  return conditions.includes(true) && !conditions.includes(false)
}

function matchesJdk(expected: string, version: string | undefined): boolean {
  if (version === undefined) return false
  if (!/^[[(]/.test(expected)) return evaluate(expected, (prefix) => version.startsWith(prefix))
  // Maven reads only the first interval, and skips an upper bound without a bracket.
  const [low = '', ...rest] = expected.split(',')
  const high = rest.find((bound) => /^[[(]|[\])]$|^$/.test(bound)) ?? ''
  const fromLow = compareJava(version, low.slice(1)) ?? 1
  if (fromLow === 0) return low.startsWith('[')
  const fromHigh = compareJava(version, high.replace(/^[[(]|[\])]$/, '')) ?? -1
  return fromLow > 0 && (fromHigh < 0 || (fromHigh === 0 && /^\[|\]$/.test(high)))
}

/**
 * Compares Java versions by their first three numbers. Returns undefined for an empty bound, as in
 * `[17,)`, and NaN if the comparison reaches a part that is no number, as in `[1.8.0_40,)`.
 */
function compareJava(version: string, bound: string): number | undefined {
  if (bound.trim() === '') return undefined
  const left = version.split(/[._-]/)
  const right = bound.trim().split('.')
  const differences = [0, 1, 2].map((at) => Number(left[at] ?? 0) - Number(right[at] ?? 0))
  return differences.find((difference) => difference !== 0) ?? 0
}

/** The version of a build's operating system is unknown, so it equals no value. */
function matchesOs(os: NonNullable<Activation['os']>, context: ActivationContext): boolean {
  const actual = (name: string) => context.system.get(`os.${name}`)?.toLowerCase()
  const specified = Object.entries(os).filter((it): it is [string, string] => it[1] !== undefined)
  const matches = ([condition, expected]: [string, string]) =>
    evaluate(context.interpolate(expected).toLowerCase(), (text) =>
      condition === 'family' ? isOfFamily(actual('name'), text) : actual(condition) === text,
    )
  return specified.length > 0 && specified.every(matches)
}

function isOfFamily(name: string | undefined, family: string): boolean {
  if (name === undefined) return false
  if (family === 'unix') return !name.includes('windows')
  return name.includes(family === 'winnt' ? 'windows' : family)
}

function matchesProperty(
  property: NonNullable<Activation['property']>,
  { system, interpolate, project }: ActivationContext,
): boolean {
  const name = interpolate(property.name)
  const value = interpolate(property.value ?? '')
  const plainName = name.replace(/^!/, '')
  const actual = plainName === 'packaging' ? project?.packaging : system.get(plainName)
  if (value !== '') return evaluate(value, (plain) => actual === plain)
  return evaluate(name, (plain) => actual !== undefined || ALWAYS_DEFINED.test(plain))
}

/**
 * Evaluates a project's `<file>` condition. Its directory is unknown, so a relative path matches
 * nothing. Absolute paths, such as `${java.home}/../lib/tools.jar`, count as missing.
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
