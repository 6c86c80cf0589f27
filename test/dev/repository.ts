/** The repository's entry point under `npm run dev`. It adds the sample's past downloads. */
import { slice as repository } from '../../src/maven/driver.ts'
import { seedDownloads } from './company/downloads.ts'

export const slice = {
  ...repository,
  async start(context) {
    await seedDownloads(context)
    await repository.start(context)
  },
}
