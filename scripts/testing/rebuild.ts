/** Vitest's global setup. In watch mode it keeps the program current that the tests start. */
import type { TestProject } from 'vitest/node'
import { compileIfChanged } from '../compile.ts'

export function setup(project: TestProject): void {
  if (!project.isRootProject()) return
  project.onTestsRerun(async () => {
    if (!(await compileIfChanged())) console.error('The build failed, so nodes run outdated code.')
  })
}
