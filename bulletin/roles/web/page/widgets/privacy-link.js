// @ts-check

/** Links the login form and the menu to the privacy notice. The board accepts only HTTP and HTTPS URLs. */
export function showPrivacyLink(url = '') {
  for (const link of document.querySelectorAll('.privacy-link')) {
    Object.assign(link, { href: url, hidden: !url });
  }
}
