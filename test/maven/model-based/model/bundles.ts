/** What reaches a closed network, and what is withdrawn: docs/repository/air-gapped-networks.md. */
import { addressOf, type File, IMPORTER, PROXY, pathOf } from '../universe.ts'
import { contentRefusals, isNew, replacedBy } from './admission.ts'
import { recordedDownload } from './downloads.ts'
import { discard } from './removal.ts'
import type { Site } from './site.ts'

export const BUNDLE_RULES = {
  record(site: Site, step) {
    return recordedDownload(site, step).map(({ answer, effect, file }) => ({
      answer,
      effect() {
        effect?.()
        site.recorded.set(pathOf(step), step)
        if (file) site.needed.set(pathOf(step), file)
      },
    }))
  },

  /** Exports what the recorded builds would be served now, with its POMs, and imports it inside. */
  carryBundle(outside: Site, _step, _answer, { inside }) {
    const serve = (files) =>
      files.flatMap((file) => recordedDownload(outside, file)).filter(({ file }) => file)
    const recorded = serve([...outside.needed.values()])
    const poms = recorded
      .map(({ file }) => ({ ...file, extension: 'pom' }))
      .filter((pom) => !outside.needed.has(pathOf(pom)))
    const served = [...recorded, ...serve(poms)]
    const sent = served.map(({ file }) => file).filter((file) => !isAmong(outside.exported, file))
    const withdrawn = outside.exported.filter(
      (file) => isNew(outside, file) || outside.isBlocked(file),
    )
    const leaving = inside.files.filter((file) => isAmong(withdrawn, file))
    const arrives = (file) =>
      contentRefusals(inside, [file], leaving).length === 0 &&
      replacedBy(inside, [file]).every((old) => leaving.includes(old))
    const effect = () => {
      for (const { effect } of served) effect()
      outside.exported = [...outside.exported.filter((file) => !withdrawn.includes(file)), ...sent]
      outside.bundles.push(sent)
      discard(inside, leaving, IMPORTER, 'delete')
      importFiles(inside, sent)
    }
    return [{ answer: { exitCode: sent.every(arrives) ? 0 : 1 }, effect }]
  },

  /** The bundle before the last does not bring back what the last has withdrawn. */
  importOlderBundle(_site, _step, _answer, { outside, inside }) {
    const files = (outside.bundles.at(-2) ?? []).filter((file) => isAmong(outside.exported, file))
    return [{ answer: 'done', effect: () => importFiles(inside, files) }]
  },
}

function importFiles(inside: Site, files: File[]): void {
  for (const file of files.filter((file) => isNew(inside, file) && isTaken(inside, file))) {
    inside.store({ ...file, by: IMPORTER, complete: 'yes' })
    inside.log(IMPORTER, file.repository === PROXY ? 'import' : 'deploy', addressOf(file))
  }
}

function isTaken(inside: Site, file: File): boolean {
  return contentRefusals(inside, [file]).length === 0 && replacedBy(inside, [file]).length === 0
}

function isAmong(files: File[], file: File): boolean {
  return files.some((other) => addressOf(other) === addressOf(file) && other.build === file.build)
}
