// A stand-in for the list of posts.

const ROWS = 10;

/** A screen with room for ten rows. */
export class Screen {
  following = true;
  keys = [];
  top = 0;
  height = () => 0;
  above = () => this.top;
  below = () => Math.max(0, this.keys.length - this.top - ROWS);
  isAtEnd = () => !this.below();
  inView = () => new Set(this.keys.slice(this.top, this.top + ROWS));
  sightOf = () => ({ beginning: true });
  inUse = this.inView;
  place = () => ({ key: this.keys[this.top], following: this.following });
  restore = ({ key, following }) => (following ? this.toEnd() : this.toPost(key));
  lastSeen = () => [...this.inView()].at(-1);
  toEnd = () => this.scrollTo(Infinity);
  toPost = (key) => this.scrollTo(this.keys.indexOf(key));
  start = () => (this.firstNew ? this.toPost(this.firstNew) : this.toEnd());

  scrollTo(top) {
    this.top = Math.max(0, Math.min(top, this.keys.length - ROWS));
    this.following = this.isAtEnd();
  }

  show(rows) {
    const anchor = this.keys[this.top];
    this.keys = rows.filter((row) => row.post ?? row.line).map(({ key }) => key);
    this.firstNew = rows.find((_, index) => rows[index - 1]?.kind === 'new')?.key;
    if (this.following) this.toEnd();
    else if (this.keys.includes(anchor)) this.top = this.keys.indexOf(anchor);
  }
}
