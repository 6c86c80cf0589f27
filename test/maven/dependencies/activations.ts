/** Every kind of profile activation, and what Maven 3.10 decides on Linux with Java 25. */
import { type Project, profilesOf } from './poms.ts'

const os = (content: string) => `<os>${content}</os>`
const property = (name: string, value?: string) =>
  `<property><name>${name}</name>${value === undefined ? '' : `<value>${value}</value>`}</property>`
const NO_TOOLS = '<file><missing>${java.home}/../lib/tools.jar</missing></file>'
const DEFAULT = '<activeByDefault>true</activeByDefault>'

/** The profiles that are active: the one with the activation, the default profile, or both. */
type Active = 'chosen' | 'usual' | 'chosen usual'

export const ACTIVATIONS: [activation: string, inLibrary: Active, inProject?: Active][] = [
  ['', 'usual'],
  [DEFAULT, 'chosen usual'],
  [`${DEFAULT}<jdk>1.8</jdk>`, 'chosen usual'],
  ['<jdk>25</jdk>', 'chosen'],
  ['<jdk>2</jdk>', 'chosen'],
  ['<jdk>!25</jdk>', 'usual'],
  ['<jdk>![9,)</jdk>', 'chosen'],
  ['<jdk>11+</jdk>', 'usual'],
  ['<jdk/>', 'chosen'],
  ['<jdk>[9,)</jdk>', 'chosen'],
  ['<jdk>[ 9 , ]</jdk>', 'chosen'],
  ['<jdk>[9</jdk>', 'chosen'],
  ['<jdk>[9,11</jdk>', 'chosen'],
  ['<jdk>[11]</jdk>', 'usual'],
  ['<jdk>(25,26)</jdk>', 'chosen'],
  ['<jdk>[11,25]</jdk>', 'usual'],
  ['<jdk>(,1.8],[11,)</jdk>', 'usual'],
  ['<jdk>[1.8.0_40,)</jdk>', 'chosen'],
  ['<jdk>[9-ea,)</jdk>', 'usual'],
  ['<jdk>[${own},)</jdk>', 'chosen'],
  ['<jdk>[${ofParent},)</jdk>', 'usual'],
  ['<jdk>${java.specification.version}</jdk>', 'chosen'],
  [os(''), 'usual'],
  [os('<family>Unix</family>'), 'chosen'],
  [os('<family>linux</family><arch>!sparc</arch>'), 'chosen'],
  [os('<family>!winnt</family>'), 'chosen'],
  [os('<family>mac</family>'), 'usual'],
  [os('<family/>'), 'chosen'],
  [os('<family>unix</family><name/>'), 'usual'],
  [os('<name>LINUX</name>'), 'chosen'],
  [os('<name>!Linux</name>'), 'usual'],
  [os('<name>${os.name}</name>'), 'chosen'],
  [os('<version>1.0</version>'), 'usual'],
  [os('<version>!1.0</version>'), 'chosen'],
  [os('<version>regex:xp.*</version>'), 'usual'],
  [property('release'), 'usual'],
  [property('!release'), 'chosen'],
  [property('!release', ''), 'chosen'],
  [property('mode', '!fast'), 'chosen'],
  [property('!mode', 'fast'), 'usual'],
  [property('own'), 'usual'],
  [property('own', '17'), 'usual'],
  [property('java.home'), 'chosen'],
  [property('!maven.version'), 'usual'],
  [property('env.PATH'), 'chosen'],
  [property('os.name', 'linux'), 'usual'],
  [property('os.name', '${os.name}'), 'chosen'],
  [property('sun.arch.data.model', '64'), 'chosen'],
  [property('file.separator', '/'), 'chosen'],
  [property('java.class.version', '69.0'), 'chosen'],
  [property('packaging', 'jar'), 'usual', 'chosen'],
  [property('packaging', '!jar'), 'chosen', 'usual'],
  ['<file><exists>${basedir}/absent</exists></file>', 'usual'],
  ['<file><exists>${java.home}/../lib/tools.jar</exists></file>', 'usual'],
  [NO_TOOLS, 'usual', 'chosen'],
  [`<jdk>25</jdk>${NO_TOOLS}`, 'usual', 'chosen'],
  [`${DEFAULT}<file><exists>/absent</exists></file>`, 'usual', 'chosen usual'],
  [`<jdk>25</jdk>${os('<family>mac</family>')}`, 'usual'],
]

/**
 * Returns the POMs of a group. `app` has the profiles, `heir` inherits them, and `user` and
 * `heir-user` depend on these two.
 */
export function projectsWith(activation: string, group = 'g'): Record<string, Project> {
  const xml = profilesOf(
    [activation, { dependencies: [`${group}:chosen:1`] }],
    [DEFAULT, { dependencies: [`${group}:usual:1`] }],
  )
  const withProfiles = { parent: `${group}:root:1`, properties: { own: '17' }, xml }
  return {
    [`${group}:root:1`]: { packaging: 'pom', properties: { ofParent: '17' } },
    [`${group}:app:1`]: withProfiles,
    [`${group}:parent:1`]: { ...withProfiles, packaging: 'pom' },
    [`${group}:heir:1`]: { parent: `${group}:parent:1` },
    [`${group}:user:1`]: { dependencies: [`${group}:app:1`] },
    [`${group}:heir-user:1`]: { dependencies: [`${group}:heir:1`] },
    [`${group}:chosen:1`]: {},
    [`${group}:usual:1`]: {},
  }
}

/** Returns the profiles that each project must have on its class path. */
export function expectedOf([, inLibrary, inProject = inLibrary]: (typeof ACTIVATIONS)[number]) {
  return { app: inProject, heir: inProject, user: inLibrary, 'heir-user': inLibrary }
}

export function profilesIn(jars: readonly string[]): string {
  return ['chosen', 'usual'].filter((name) => jars.some((jar) => jar.includes(name))).join(' ')
}
