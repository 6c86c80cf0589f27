import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { CLIENTS, CLUSTER, PLATFORM } from './suites.ts'

/**
 * Spreads the files of each heavy suite over the whole run. Files of one suite would leave cores
 * idle: Maven's tests wait for downloads and for each other's lock, and those of clusters wait for
 * deadlines.
 */
export class InterleavingSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files)
    const suites = Map.groupBy(sorted.filter(isHeavy), ({ moduleId }) =>
      [CLIENTS, CLUSTER, PLATFORM].find((folder) => moduleId.includes(`/${folder}/`)),
    )
    const heavy = [...suites.values()]
      .flatMap((suite) => suite.map((file, at) => ({ file, position: at / suite.length })))
      .sort((a, b) => a.position - b.position)
      .map(({ file }) => file)
    return [...heavy, ...sorted.filter((file) => !isHeavy(file))]
  }
}

/** The quick suites keep their order, because only consecutive files can share a process. */
function isHeavy({ project }: TestSpecification): boolean {
  return (project.config.sequence.groupOrder ?? 0) === 0
}
