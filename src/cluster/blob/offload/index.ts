export { describeFailure } from './store-errors.ts'
