export { userJvmOptions } from './jvm-options.ts'
export { type Library, type Program, SLICE_LIBRARY } from './program.ts'
