import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { err, ok, type Result } from '../../../base/result.ts'
import { parsePom } from '../../../maven/index.ts'
import { type Failure, fileFailure, refused } from '../../output/failure.ts'
import { type Project, SLICE_NAME } from './project.ts'

/** The Maven projects whose POM gives their jar a `Slice-Class`: the folder, or those right below. */
export function findJavaSlices(folder: string): Result<readonly Project[], Failure> {
  if (!existsSync(folder)) return ok([])
  try {
    const below = readdirSync(folder).filter((name) => !name.startsWith('.'))
    const found = below.map((name) => join(folder, name)).filter(hasJavaSlice)
    const projects: Project[] = []
    for (const path of found.length === 0 && hasJavaSlice(folder) ? [folder] : found.sort()) {
      const project = projectIn(path)
      if (!project.ok) return project
      projects.push(project.value)
    }
    return ok(projects)
  } catch (error) {
    return err(fileFailure(folder, error))
  }
}

function hasJavaSlice(folder: string): boolean {
  const pom = join(folder, 'pom.xml')
  return existsSync(pom) && readFileSync(pom, 'latin1').includes('<Slice-Class>')
}

function projectIn(folder: string): Result<Project, Failure> {
  const file = join(folder, 'pom.xml')
  const shown = relative('', file)
  const pom = parsePom(readFileSync(file))
  if (!pom.ok) return err(refused(`${shown} is not a POM: ${pom.error.detail}`))
  const { groupId = '', artifactId = '' } = pom.value
  if (SLICE_NAME.test(artifactId)) return ok({ folder, groupId, artifactId })
  const rule = 'It takes lowercase letters, digits and -, at most 40.'
  return err(
    refused(`${shown} has the artifactId "${artifactId}", which cannot name a slice`, rule),
  )
}
