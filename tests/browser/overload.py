"""A script that has a page's requests for one operation fail with 503, until it calls ``stopRefusing()``."""

REFUSE = """
    const [send, path] = [fetch, `api/${arguments[0]}`];
    const refuse = async () => new Response('{"erro": "sobrecarregado", "tente_em": 0.1}', {status: 503});
    window.fetch = (url, request) => (`${url}`.startsWith(path) ? refuse() : send(url, request));
    window.stopRefusing = () => (window.fetch = send);
"""
