export { copyCommands } from './copy-commands.ts'
export type { History } from './history.ts'
