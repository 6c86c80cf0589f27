import {
  AMPLE_QUOTA_BYTES,
  addressOf,
  EXTENSIONS,
  type File,
  groupOf,
  HOSTED,
  isAt,
  type Place,
  PROXY,
  SNAPSHOT,
  sizeOf,
  VERSIONS,
  versionOf,
} from '../universe.ts'

export type Stored = File & {
  /** The publisher. A copy that a build has fetched has none. */
  by?: string
  /** `perhaps` where that depends on time, or the manual does not say. */
  complete?: 'yes' | 'no' | 'perhaps'
  /** Its bytes were downloaded. */
  isServed?: boolean
  /** Its publisher has uploaded it since the last start, and its bytes have never left. */
  canBeTakenBack?: boolean
}

/** All that a server remembers, by the manual. */
export class Site {
  readonly isClosed: boolean
  /** The files that were restored by name, which a cleanup keeps. */
  readonly restored = new Set<Stored>()
  readonly repositories = {
    releases: { versions: 'release', quota: AMPLE_QUOTA_BYTES },
    snapshots: { versions: 'snapshot', quota: AMPLE_QUOTA_BYTES },
    staging: { versions: 'any', quota: AMPLE_QUOTA_BYTES },
    central: { allow: [], offline: false },
    team: { members: ['staging', PROXY] },
    public: { members: [...HOSTED, PROXY] },
  }
  files: Stored[] = []
  /** The files of each deletion, oldest first. */
  trash: Stored[][] = []
  /** The files that were removed without the right to delete. */
  readonly takenBack: Stored[] = []
  /** Each with its name, opener, repository, state and files. */
  readonly stages = []
  privateGroups: string[] = []
  readonly blocks = new Map()
  readonly grants = new Map()
  /** Artifacts and exact groupIds. */
  readonly claims = new Set<string>()
  readonly fetchedGroups = new Set<string>()
  /** The artifacts whose metadata the proxy has fetched. */
  readonly fetchedLists = new Set<string>()
  /** By path: what recorded builds have asked for, and what they were served. */
  readonly recorded = new Map<string, Place>()
  readonly needed = new Map<string, File>()
  /** The files of each bundle, and those of all bundles that were not withdrawn since. */
  readonly bundles: File[][] = []
  exported: File[] = []
  readonly audit: string[] = []

  constructor({ isClosed }) {
    this.isClosed = isClosed
    this.repositories.central.offline = isClosed
  }

  /** The hosted and proxy repositories behind a name, in order. */
  membersOf(name: string): string[] {
    const members = this.repositories[name].members?.flatMap((member) => this.membersOf(member))
    return [...new Set(members ?? [name])]
  }

  filesAt(place: Place): Stored[] {
    return this.files.filter((file) => isAt(file, place))
  }

  /** Whether the file's version has its POM and its jar. */
  isWhole(file: File): boolean {
    return this.filesAt(versionOf(file)).length === EXTENSIONS.length
  }

  /** Whether a group would serve this release file in place of a hosted member's other bytes. */
  changesGroup(file: File, without: readonly File[] = []): boolean {
    if (file.version === SNAPSHOT || file.repository === PROXY) return false
    return Object.keys(this.repositories).some((name) => {
      const members = this.membersOf(name).filter((member) => member !== PROXY)
      const [first] = members
        .filter((repository) => repository !== file.repository)
        .flatMap((repository) => this.filesAt({ ...file, repository }))
        .filter((other) => !without.includes(other))
      if (first === undefined || !members.includes(file.repository)) return false
      const isEarlier = members.indexOf(file.repository) < members.indexOf(first.repository)
      return isEarlier && first.build !== file.build
    })
  }

  isRecorded({ artifact, version }: Place): boolean {
    return this.recorded.values().some((it) => it.artifact === artifact && it.version === version)
  }

  usedBytes(repository: string): number {
    const staged = this.stages.flatMap(({ state, files }) => (state === 'open' ? files : []))
    return sizeOf([...this.files, ...staged].filter((file) => file.repository === repository))
  }

  /** Without a build, whether the whole version is. */
  isBlocked({ artifact, version, extension, build }: Partial<File>): boolean {
    return this.blocks.values().some((block) => {
      if (block.artifact !== artifact) return false
      if (block.below) return VERSIONS.indexOf(version) < VERSIONS.indexOf(block.below)
      if (block.build && (block.build !== build || extension !== 'jar')) return false
      return block.version === undefined || block.version === version
    })
  }

  /** A deploy claims its artifact, and its group unless an artifact of that was fetched before. */
  store(file: Stored): void {
    // An invariant that no rule may break. The server's files are compared after each step.
    const earlier = [...this.files, ...this.takenBack].filter((old) => isAt(old, file))
    const served = earlier.find((old) => old.isServed && old.build !== file.build)
    if (served) throw new Error(`${addressOf(file)} was served as ${served.build}, and has changed`)
    this.remove(this.filesAt(file))
    this.files.push(file)
    const groupId = groupOf(file.artifact)
    if (file.repository === PROXY) {
      this.fetchedGroups.add(groupId)
      return
    }
    this.claims.add(file.artifact)
    if (!this.fetchedGroups.has(groupId)) this.claims.add(groupId)
  }

  remove(files: readonly Stored[]): void {
    this.files = this.files.filter((file) => !files.includes(file))
  }

  log(by: string, action: string, subject = ''): void {
    this.audit.push(`${by} ${action} ${subject}`.trim())
  }
}
