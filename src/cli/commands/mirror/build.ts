import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, symlink, writeFile } from 'node:fs/promises'
import { basename, dirname, join, resolve } from 'node:path'
import { decodeXml, escapeXml } from '../../../maven/index.ts'
import { homeOf } from '../../local-tools/installations.ts'
import { mavenHome } from '../../local-tools/maven-central.ts'
import { gradleScript } from './gradle-script.ts'

type Variables = Readonly<Record<string, string | undefined>>

/** Through which repository a build resolves while it is recorded. */
export type Recorded = { readonly url: string; readonly token: string }

export type Command = {
  readonly words: readonly string[]
  readonly env: Variables
  /** If the command is Maven: the same for the same project, without goals. */
  readonly maven: readonly string[] | undefined
  /** Where Maven keeps what it has resolved. */
  readonly localRepository: string
}

/** The id of our mirror in Maven's settings. */
export const MIRROR_ID = 'aether-record'

/**
 * Lets the command's build resolve through one repository, with local ones that are empty, so that
 * it has to ask for all that it uses. Repositories in directories and the user's other settings
 * hold. `directory` is for its files, which contain the token; `cwd` is where the command runs.
 */
export async function redirected(
  words: readonly string[],
  env: Variables,
  recorded: Recorded,
  directory: string,
  cwd = '.',
): Promise<Command> {
  const [program = '', ...args] = words
  const isMaven = /^mvnw?d?(?:\.cmd)?$/.test(basename(program))
  const usual = env['MAVEN_ARGS']?.match(/\S+/g) ?? []
  const given = [...(isMaven ? args : []), ...usual, ...(await projectFlags(cwd))]
  const localRepository = join(directory, 'repository')
  const settings = await settingsFlags(settingsFiles(given, env, cwd), recorded, directory)
  const maven = [...settings, `-Dmaven.repo.local=${localRepository}`]
  const gradleHome = await gradleHomeIn(directory, env, recorded)
  return {
    words: isMaven ? [program, ...maven, ...withoutReplaced(args)] : words,
    maven: isMaven ? [program, ...maven, ...choosingProject(withoutReplaced(args))] : undefined,
    localRepository,
    // Maven 3.9 and later read it when a script starts them.
    env: {
      ...env,
      GRADLE_USER_HOME: gradleHome,
      MAVEN_ARGS: [...(isMaven ? [] : maven), ...withoutReplaced(usual)].join(' '),
    },
  }
}

/** The flags that Maven takes from the project. Those on the command line replace them. */
async function projectFlags(cwd: string): Promise<readonly string[]> {
  const text = await readFile(join(cwd, '.mvn', 'maven.config'), 'utf8').catch(() => '')
  return text.replace(/^\s*#.*/gm, '').match(/\S+/g) ?? []
}

type SettingsFiles = { readonly user: string; readonly global: string }

function settingsFiles(args: readonly string[], env: Variables, cwd: string): SettingsFiles {
  const user = optionIn(args, '-s', '--settings') ?? join(homeOf(env), '.m2', 'settings.xml')
  const global =
    optionIn(args, '-gs', '--global-settings') ?? join(mavenHome(env) ?? '', 'conf', 'settings.xml')
  return { user: resolve(cwd, user), global: resolve(cwd, global) }
}

/** The flags with which Maven uses copies of these settings with our mirror instead of others. */
async function settingsFlags(
  { user, global }: SettingsFiles,
  { url, token }: Recorded,
  directory: string,
): Promise<readonly string[]> {
  const [userCopy, globalCopy] = [join(directory, 'settings.xml'), join(directory, 'global.xml')]
  // `*` would replace `file:` repositories too.
  const mirror = `<id>${MIRROR_ID}</id><mirrorOf>external:*</mirrorOf>`
  const ours = `<mirrors><mirror>${mirror}<url>${escapeXml(url)}</url></mirror></mirrors>`
  await writeSecret(userCopy, withServer(withMirrors(await settingsIn(user), ours), token))
  await writeSecret(globalCopy, withMirrors(await settingsIn(global), ''))
  return ['-s', userCopy, '-gs', globalCopy]
}

/**
 * Without the user's own settings, local repository and offline mode. Build servers name a filled
 * repository, with which nothing would be recorded.
 */
function withoutReplaced(args: readonly string[]): readonly string[] {
  const isOption = (arg = '') => /^(?:-g?s|--(?:global-)?settings)$/.test(arg)
  const isReplaced = (arg: string) =>
    /^(?:(?:--(?:global-)?settings|-Dmaven\.repo\.local)=|-o$|--offline$)/.test(arg)
  return args.filter((arg, at) => !isOption(arg) && !isOption(args[at - 1]) && !isReplaced(arg))
}

/** The flags that name the POM, its profiles and its properties. */
function choosingProject(args: readonly string[]): readonly string[] {
  const takesValue = (arg = '') => /^(?:-[fPD]|--(?:file|activate-profiles|define))$/.test(arg)
  const hasValue = (arg: string) => /^(?:-[PD]|--(?:file|activate-profiles|define)=)/.test(arg)
  return args.filter((arg, at) => takesValue(arg) || takesValue(args[at - 1]) || hasValue(arg))
}

const EMPTY_SETTINGS = '<settings></settings>'

/**
 * Without comments, whose examples look like settings, and without the declaration, since the copy
 * is in UTF-8.
 */
async function settingsIn(file: string): Promise<string> {
  const text = (await readFile(file).then(decodeXml, () => undefined)) ?? EMPTY_SETTINGS
  const plain = text
    .replace(/^<\?xml[^>]*>|<!--[\s\S]*?-->/g, '')
    .replace(/<(settings|servers)\b([^>]*)\/>/g, '<$1$2></$1>')
  return plain.includes('</settings>') ? plain : EMPTY_SETTINGS
}

/** Proxies and the offline mode would keep Maven from the server. */
function withMirrors(settings: string, mirrors: string): string {
  return settings
    .replace(/<(mirrors|proxies|offline|localRepository)\b[^>]*?(?:\/>|>[\s\S]*?<\/\1\s*>)/g, '')
    .replace('</settings>', () => `${mirrors}</settings>`)
}

/**
 * The header is sent unasked; credentials would be only after a refusal, which a node on loopback
 * never gives.
 */
function withServer(settings: string, token: string): string {
  const header = `<property><name>Authorization</name><value>Bearer ${token}</value></property>`
  const server = `<server><id>${MIRROR_ID}</id><configuration><httpHeaders>${header}</httpHeaders></configuration></server>`
  return /<servers\s*>/.test(settings)
    ? settings.replace(/<servers\s*>/, () => `<servers>${server}`)
    : settings.replace('</settings>', () => `<servers>${server}</servers></settings>`)
}

/**
 * A home for Gradle without its caches, but with the user's properties and the distributions of
 * wrappers.
 */
async function gradleHomeIn(
  directory: string,
  env: Variables,
  recorded: Recorded,
): Promise<string> {
  const own = env['GRADLE_USER_HOME'] || join(homeOf(env), '.gradle')
  const home = join(directory, 'gradle')
  await mkdir(join(home, 'init.d'), { recursive: true })
  const scripts = await readdir(join(own, 'init.d')).catch(() => [])
  const kept = [
    'wrapper',
    'gradle.properties',
    'jdks',
    'init.gradle',
    'init.gradle.kts',
    ...scripts.map((name) => join('init.d', name)),
  ]
  for (const name of kept.filter((each) => existsSync(join(own, each)))) {
    await symlink(join(own, name), join(home, name))
  }
  await writeSecret(
    join(home, 'init.d', 'zz-aether-record.gradle'),
    gradleScript(recorded.url, recorded.token),
  )
  return home
}

function optionIn(args: readonly string[], short: string, long: string): string | undefined {
  const at = args.findIndex((each) => each === short || each === long)
  if (at >= 0) return args[at + 1]
  return args.find((each) => each.startsWith(`${long}=`))?.slice(long.length + 1)
}

async function writeSecret(path: string, text: string): Promise<void> {
  await mkdir(dirname(path), { recursive: true })
  await writeFile(path, text, { mode: 0o600 })
}
