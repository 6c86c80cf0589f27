export { type Library, type Program, SLICE_LIBRARY } from './program.ts'
