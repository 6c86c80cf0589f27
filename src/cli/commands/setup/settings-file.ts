import { isUtf8 } from 'node:buffer'
import { assert } from '../../../base/assert.ts'
import { element } from '../../../base/build-settings/snippet.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { append, childOf, insertBefore, parseXml, remove, type XmlElement } from './xml-edit.ts'

const EMPTY_SETTINGS = '<settings xmlns="http://maven.apache.org/SETTINGS/1.0.0">\n</settings>\n'

/** An immutable `settings.xml`: its text and its parsed elements. Edits return a new instance. */
export class SettingsFile {
  readonly text: string
  readonly root: XmlElement

  /** Parses a file. The error is a clause that the caller embeds in its message. */
  static parse(text: string): Result<SettingsFile, string> {
    const xml = text.trim() === '' ? EMPTY_SETTINGS : text
    const root = parseXml(xml)
    if (!root.ok) return root
    if (root.value.name !== 'settings') return err('its root element is not <settings>')
    return ok(new SettingsFile(xml, root.value))
  }

  private constructor(text: string, root: XmlElement) {
    this.text = text
    this.root = root
  }

  entries(section: string): readonly XmlElement[] {
    return childOf(this.root, section)?.children ?? []
  }

  entry(section: string, id: string): XmlElement | undefined {
    return this.entries(section).find((entry) => textIn(entry, 'id') === id)
  }

  /** Returns the XML of an element of this file. */
  xmlOf({ start, end }: XmlElement): string {
    return this.text.slice(start, end)
  }

  /** Adds an entry at the end of a section, and creates the section if it is missing. */
  add(section: string, lines: readonly string[]): SettingsFile {
    const parent = childOf(this.root, section)
    if (parent !== undefined) return this.edit((xml) => append(xml, parent, lines))
    return this.edit((xml) => append(xml, this.root, element(section, lines)))
  }

  /** Adds an entry at the start of a section, and creates the section if it is missing. */
  addFirst(section: string, lines: readonly string[]): SettingsFile {
    const [first] = this.entries(section)
    return first ? this.edit((xml) => insertBefore(xml, first, lines)) : this.add(section, lines)
  }

  /** Removes an entry. Also removes its section if nothing is left in it, not even a comment. */
  remove(section: string, entry: XmlElement): SettingsFile {
    const changed = this.edit((xml) => remove(xml, entry))
    const parent = childOf(changed.root, section)
    if (parent === undefined) return changed
    const sectionXml = changed.text.slice(parent.start, parent.end)
    const isEmpty = /^<[^>]*>\s*<[^>]*>$/.test(sectionXml)
    return isEmpty ? changed.edit((xml) => remove(xml, parent)) : changed
  }

  /** Reports whether the file is just the empty template. */
  get isBlank(): boolean {
    return this.text === EMPTY_SETTINGS
  }

  /**
   * Applies a text change and parses the result. Offsets shift, so elements of this file must not
   * be used with the returned file.
   */
  edit(change: (xml: string) => string): SettingsFile {
    const changed = SettingsFile.parse(change(this.text))
    assert(changed.ok, 'Aether produced invalid XML while editing settings.xml')
    return changed.value
  }
}

/** Returns the trimmed text of a child element, or an empty string if the child is missing. */
export function textIn(parent: XmlElement, name: string): string {
  return decoded(childOf(parent, name)?.text.trim() ?? '')
}

/** Decodes text that was read as Latin-1, if it is UTF-8. */
export function decoded(text: string): string {
  const bytes = Buffer.from(text, 'latin1')
  return bytes.toString('latin1') === text && isUtf8(bytes) ? bytes.toString() : text
}
