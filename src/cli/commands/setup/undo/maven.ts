/** Reverts `--write` in a `settings.xml`: removes added entries, and restores replaced entries. */
import { mirrorIdOf, TOKEN_FROM_VARIABLE } from '../../../../base/build-settings/maven.ts'
import { PARALLEL_PROFILE } from '../../../../base/build-settings/maven-parallel.ts'
import { ok, type Result } from '../../../../base/result.ts'
import { isMirrorOf, MAVEN_CENTRAL } from '../../../../build-tools/mirror-of.ts'
import { escapeXml } from '../../../../maven/index.ts'
import { addedMark, REPLACED_NOTE } from '../marks.ts'
import { withoutDirectHosts } from '../maven-proxies.ts'
import { isActivated, repositoriesIn } from '../maven-settings.ts'
import { decoded, SettingsFile, textIn } from '../settings-file.ts'
import { findCommentedOut, replace, setChild, type XmlElement } from '../xml-edit.ts'
import { type FileVersions, PUBLIC_PATH, TOKEN_USER, type UndoResult } from './undone.ts'

/** Returns the reverted file. The error is a clause that the caller embeds in its message. */
export function undoMavenSettings(
  { text, original }: FileVersions,
  id: string,
): Result<UndoResult, string> {
  const parsed = SettingsFile.parse(text)
  if (!parsed.ok) return parsed
  const backup = SettingsFile.parse(original)
  return ok(new MavenUndo(parsed.value, backup.ok ? backup.value : undefined, id).run())
}

class MavenUndo {
  #file: SettingsFile
  readonly #original: SettingsFile | undefined
  readonly #id: string
  readonly #steps: string[] = []

  constructor(file: SettingsFile, original: SettingsFile | undefined, id: string) {
    this.#file = file
    this.#original = original
    this.#id = id
  }

  run(): UndoResult {
    const hadToken = this.#undoLogin()
    const hadOtherLogin = this.#removeAdded('servers')
    const profile = this.#file.entry('profiles', this.#id)
    if (profile !== undefined && isAetherProfile(profile)) this.#removeProfile(this.#id)
    const mirror = this.#file.entry('mirrors', this.#id)
    if (mirror !== undefined && isAetherSource(mirror)) this.#remove('mirrors', mirror)
    this.#removeAdded('mirrors')
    this.#removeAdded('proxies')
    this.#undoDirectHosts()
    if (this.#steps.length > 0) {
      if (!this.#file.entries('profiles').some(isAetherProfile)) {
        this.#removeProfile(PARALLEL_PROFILE)
      }
      this.#restoreReplaced()
      this.#restoreMirrorOf()
    }
    const text = this.#file.isBlank ? '' : this.#file.text
    return { text, steps: this.#steps, hadToken: hadToken || hadOtherLogin }
  }

  /**
   * Removes the entries of this server's mirror, and those that `--write` has marked. Reports
   * whether one had the user name of a token.
   */
  #removeAdded(section: string): boolean {
    const isAdded = (entry: XmlElement) =>
      textIn(entry, 'id') === mirrorIdOf(this.#id) ||
      this.#file.xmlOf(entry).includes(addedMark(this.#id))
    let hadToken = false
    for (;;) {
      const entry = this.#file.entries(section).find(isAdded)
      if (entry === undefined) return hadToken
      const password = textIn(entry, 'password')
      hadToken ||= textIn(entry, 'username') === TOKEN_USER && password !== TOKEN_FROM_VARIABLE
      this.#remove(section, entry)
    }
  }

  #undoDirectHosts(): void {
    const changed = withoutDirectHosts(this.#file, this.#id)
    if (changed.text !== this.#file.text) this.#steps.push('restored <nonProxyHosts>')
    this.#file = changed
  }

  /** Removes Aether's login or restores the earlier login. Reports whether it held a token. */
  #undoLogin(): boolean {
    const server = this.#file.entry('servers', this.#id)
    if (server === undefined || textIn(server, 'username') !== TOKEN_USER) return false
    const earlierXml = this.#earlierLoginXml()
    if (earlierXml === undefined) {
      this.#remove('servers', server)
    } else {
      this.#file = this.#file.edit((text) => replace(text, server, earlierXml))
      this.#steps.push(`restored your earlier login for the server ${this.#id}`)
    }
    return textIn(server, 'password') !== TOKEN_FROM_VARIABLE
  }

  /** Returns the user's own `<server>` entry from the backup, if there is one. */
  #earlierLoginXml(): string | undefined {
    if (this.#original === undefined) return undefined
    const server = this.#original.entry('servers', this.#id)
    if (server === undefined || textIn(server, 'username') === TOKEN_USER) return undefined
    return this.#original.text.slice(server.start, server.end)
  }

  #removeProfile(id: string): void {
    const profile = this.#file.entry('profiles', id)
    if (profile === undefined) return
    this.#remove('profiles', profile)
    const originalProfile = id === this.#id ? this.#original?.entry('profiles', id) : undefined
    const wasActive = this.#original !== undefined && isActivated(this.#original, id)
    const hadOwnProfile = originalProfile !== undefined && !isAetherProfile(originalProfile)
    // The user's own profile is about to be restored, so keep it active.
    if (hadOwnProfile && wasActive) return
    const line = this.#file
      .entries('activeProfiles')
      .find(({ text }) => decoded(text.trim()) === id)
    if (line !== undefined) this.#file = this.#file.remove('activeProfiles', line)
  }

  #remove(section: string, entry: XmlElement): void {
    this.#file = this.#file.remove(section, entry)
    this.#steps.push(`removed the ${entry.name} ${textIn(entry, 'id')}`)
  }

  /**
   * Uncomments the entries that `--write` replaced. Skips entries that may have been
   * replaced for another Aether server.
   */
  #restoreReplaced(): void {
    const hasOtherAetherMirror = this.#file.entries('mirrors').some((mirror) => {
      const isFromSetup = this.#file.entries('profiles').some((profile) => {
        const id = textIn(profile, 'id')
        return isAetherProfile(profile) && [id, mirrorIdOf(id)].includes(textIn(mirror, 'id'))
      })
      return isFromSetup && isMirrorOf(textIn(mirror, 'mirrorOf'), MAVEN_CENTRAL)
    })
    // Edit the last comment first, so that the offsets of the others stay valid.
    for (const comment of findCommentedOut(this.#file.text, REPLACED_NOTE).toReversed()) {
      const { element, xml } = comment
      const id = textIn(element, 'id')
      const isIdTaken = this.#file.entry(`${element.name}s`, id) !== undefined
      const shouldRestore =
        element.name === 'mirror'
          ? !hasOtherAetherMirror
          : element.name === 'server' || id === this.#id
      if (isIdTaken || !shouldRestore) continue
      this.#file = this.#file.edit((text) => replace(text, comment, xml))
      const removal = this.#steps.indexOf(`removed the ${element.name} ${id}`)
      if (removal >= 0) this.#steps.splice(removal, 1)
      this.#steps.push(`restored the ${element.name} ${id}`)
    }
  }

  /** Removes the exclusion of this server that `--write` of 0.12.0 and older added to other mirrors. */
  #restoreMirrorOf(): void {
    const exclusion = `!${this.#id},`
    for (const mirror of this.#file.entries('mirrors').toReversed()) {
      const mirrorOf = textIn(mirror, 'mirrorOf')
      if (!mirrorOf.startsWith(exclusion)) continue
      const earlier = escapeXml(mirrorOf.slice(exclusion.length))
      this.#file = this.#file.edit((text) => setChild(text, mirror, 'mirrorOf', earlier))
      this.#steps.push(`restored <mirrorOf> of the mirror ${textIn(mirror, 'id')}`)
    }
  }
}

function isAetherProfile(profile: XmlElement): boolean {
  const id = textIn(profile, 'id')
  return repositoriesIn(profile).some(
    (repository) => textIn(repository, 'id') === id && isAetherSource(repository),
  )
}

function isAetherSource(source: XmlElement): boolean {
  return textIn(source, 'url').endsWith(PUBLIC_PATH)
}
