import { createHash } from 'node:crypto'
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { badUsage, fileFailure, refused } from '../../../client/failure.ts'
import { SLICE_NAME } from '../../../platform/blueprint/index.ts'
import { packProgram } from '../../own-package.ts'
import type { CliEnvironment, CommandOutcome } from '../../session/session.ts'
import { projectFiles } from './template.ts'

/**
 * Runs `aether slice new`: creates a project with a slice and its test in a new or empty folder.
 */
export function newSlice(path: string, { cwd }: CliEnvironment): CommandOutcome {
  return newProject(path, cwd, async (name, folder) => ({
    files: projectFiles(name, await vendorAether(folder)),
    testCommand: 'npm install && npm test',
  }))
}

export type NewProject = {
  /** The content of each file, keyed by its path. */
  readonly files: Readonly<Record<string, string>>
  readonly testCommand: string
  readonly note?: string
}

/** Validates the name and the folder, then writes the project that `prepare` returns. */
export async function newProject(
  path: string,
  cwd: string,
  prepare: (name: string, folder: string) => Promise<NewProject>,
): CommandOutcome {
  const folder = resolve(cwd, path)
  const name = basename(folder)
  if (!SLICE_NAME.test(name)) {
    const rule = 'Use at most 40 lowercase letters, digits and -.'
    return err(badUsage(`"${name}" is not a valid slice name`, rule))
  }
  let project: NewProject
  try {
    mkdirSync(folder, { recursive: true })
    const visibleEntries = readdirSync(folder).filter((entry) => !entry.startsWith('.'))
    if (visibleEntries.length > 0) {
      return err(
        refused(`${path} is not empty: it contains ${visibleEntries[0]}`, 'Choose another name.'),
      )
    }
    project = await prepare(name, folder)
    for (const [file, text] of Object.entries(project.files)) {
      const target = join(folder, file)
      mkdirSync(dirname(target), { recursive: true })
      // A fresh clone often has a .gitignore, which may lack a final newline.
      if (file === '.gitignore' && existsSync(target)) appendFileSync(target, `\n${text}`)
      else writeFileSync(target, text, { flag: 'wx' })
    }
  } catch (error) {
    // Remove the vendored package, which would make a retry fail because the folder is not empty.
    rmSync(join(folder, VENDOR), { recursive: true, force: true })
    return err(fileFailure(path, error))
  }
  const steps = [
    ...(folder === cwd ? [] : [`cd ${shellWord(path)}`]),
    project.testCommand,
    'aether slice dev        # runs it, and restarts it after each change',
  ]
  const notes = project.note === undefined ? [] : [project.note]
  const text = [`${name} is ready:`, ...steps.map((step) => `  ${step}`), ...notes].join('\n')
  return ok({ data: { name, folder }, text })
}

/**
 * Runs `aether slice update`: replaces a project's vendored Aether package with the running
 * version.
 */
export async function updateSlice(path: string, { cwd }: CliEnvironment): CommandOutcome {
  const folder = resolve(cwd, path)
  const file = join(folder, 'package.json')
  try {
    const before = readFileSync(file, 'utf8')
    const [previous] = VENDORED_PACKAGE.exec(before) ?? []
    if (previous === undefined) {
      return err(refused(`${join(path, 'package.json')} has no "aether": "file:vendor/aether-…"`))
    }
    const program = await vendorAether(folder)
    if (program === previous) return ok({ data: { program }, text: `${program} is up to date.` })
    writeFileSync(file, before.replace(VENDORED_PACKAGE, program))
    rmSync(join(folder, previous), { force: true })
    return ok({ data: { program }, text: `${program} replaces ${previous}. Next: npm install` })
  } catch (error) {
    return err(fileFailure(path, error))
  }
}

const VENDOR = 'vendor'
const VENDORED_PACKAGE = /vendor\/aether-[^"]+\.tgz/

/**
 * Packs Aether into the project's `vendor` folder and returns the relative path. The file name
 * includes a digest, because npm does not distinguish two builds of the same version.
 */
async function vendorAether(folder: string): Promise<string> {
  const vendor = join(folder, VENDOR)
  mkdirSync(vendor, { recursive: true })
  const packed = join(vendor, await packProgram(vendor))
  const digest = createHash('sha256').update(readFileSync(packed)).digest('hex').slice(0, 8)
  const name = basename(packed).replace(/\.tgz$/, `-${digest}.tgz`)
  renameSync(packed, join(vendor, name))
  return `${VENDOR}/${name}`
}
