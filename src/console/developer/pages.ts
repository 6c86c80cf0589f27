/** These pages load together: one bundle compresses much better than one for each page. */

export { AdvisoryPage } from './advisories/advisory-page.tsx'
export { FindingsPage } from './advisories/findings-page.tsx'
export { Artifact } from './artifact/artifact.tsx'
export { Browse } from './browse.tsx'
export { FilePage } from './file/file-page.tsx'
export { Home } from './home.tsx'
export { OwnTokens } from './own-tokens.tsx'
export { Reference } from './reference/reference.tsx'
export { Search } from './search.tsx'
export { StagePage } from './stages/stage-page.tsx'
export { StagesPage } from './stages/stages-page.tsx'
export { Upload } from './upload/upload.tsx'
