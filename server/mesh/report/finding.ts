/** One line of `mesh check`. `mesh.proto` explains the fields. */
export interface NamespaceFinding {
  readonly breaks: 'permissive' | 'strict' | 'note';
  readonly subject: string;
  readonly message: string;
  readonly fix: string;
}
