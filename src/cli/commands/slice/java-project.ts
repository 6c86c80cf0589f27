import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { basename, dirname, join, relative } from 'node:path'
import { err, ok, type Result } from '../../../base/result.ts'
import { decodeUserText } from '../../../base/user-text.ts'
import { type Failure, fileFailure, refused } from '../../../client/failure.ts'
import { parsePom } from '../../../maven/index.ts'
import { SLICE_NAME } from '../../../platform/blueprint/index.ts'
import type { Project } from './project.ts'

export type JavaProject = Project & { readonly tool: 'Maven' | 'Gradle' }

/**
 * Finds the projects whose build sets a `Slice-Class`: the direct subfolders, or the folder itself
 * if no subfolder matches.
 */
export function findJavaSlices(folder: string): Result<readonly JavaProject[], Failure> {
  if (!existsSync(folder)) return ok([])
  try {
    const entryNames = readdirSync(folder).filter((name) => !name.startsWith('.'))
    const found = entryNames.map((name) => join(folder, name)).filter(hasJavaSlice)
    const paths = found.length === 0 && hasJavaSlice(folder) ? [folder] : found.sort()
    const projects: JavaProject[] = []
    for (const path of paths) {
      const project = readProject(path)
      if (!project.ok) return project
      projects.push(project.value)
    }
    return ok(projects)
  } catch (error) {
    return err(fileFailure(folder, error))
  }
}

function hasJavaSlice(folder: string): boolean {
  return isMavenSlice(folder) || readTexts(folder, GRADLE_BUILDS).includes('Slice-Class')
}

function isMavenSlice(folder: string): boolean {
  return readTexts(folder, ['pom.xml']).includes('<Slice-Class>')
}

const GRADLE_BUILDS = ['build.gradle.kts', 'build.gradle']

/** Returns the concatenated text of the named files, skipping missing files. */
function readTexts(folder: string, names: readonly string[]): string {
  const files = names.map((name) => join(folder, name)).filter(existsSync)
  return files.map((file) => decodeUserText(readFileSync(file))).join('\n')
}

function readProject(folder: string): Result<JavaProject, Failure> {
  const project = isMavenSlice(folder) ? readMavenProject(folder) : ok(readGradleProject(folder))
  if (!project.ok || SLICE_NAME.test(project.value.artifactId)) return project
  const displayPath = relative('', folder) || 'the project'
  const rule = 'Use at most 40 lowercase letters, digits and -.'
  const { artifactId } = project.value
  return err(
    refused(
      `${displayPath} has the artifactId "${artifactId}", which is not a valid slice name`,
      rule,
    ),
  )
}

function readMavenProject(folder: string): Result<JavaProject, Failure> {
  const file = join(folder, 'pom.xml')
  const pom = parsePom(readFileSync(file))
  if (!pom.ok) return err(refused(`${relative('', file)} is not a POM: ${pom.error.detail}`))
  const { groupId = '', artifactId = '' } = pom.value
  return ok({ folder, groupId, artifactId, tool: 'Maven' })
}

/**
 * Reads the name and group from the usual assignments in the build files, because Gradle takes
 * seconds to start. A subproject inherits the group from its parent folder.
 */
function readGradleProject(folder: string): JavaProject {
  const settings = readTexts(folder, ['settings.gradle.kts', 'settings.gradle'])
  const artifactId = NAME_ASSIGNMENT.exec(settings)?.[1] ?? basename(folder)
  const builds = [folder, dirname(folder)].map((directory) =>
    readTexts(directory, [...GRADLE_BUILDS, 'gradle.properties']),
  )
  const groupId = GROUP_ASSIGNMENT.exec(builds.join('\n'))?.[1] ?? ''
  return { folder, groupId, artifactId, tool: 'Gradle' }
}

const NAME_ASSIGNMENT = /rootProject\.name\s*=\s*["'](.+?)["']/
const GROUP_ASSIGNMENT = /^\s*group\s*[= ]\s*["']?([\w.-]+)["']?\s*$/m
