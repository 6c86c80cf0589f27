/** The current Java LTS. New projects use it, and POMs are read as a build on it reads them. */
export const CURRENT_JAVA = 25
