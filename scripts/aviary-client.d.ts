// Lets the type checker read the example without an installed package.
declare module 'aviary-client' {
  export const Aviary: typeof import('../clients/javascript/client.js').Aviary
}
