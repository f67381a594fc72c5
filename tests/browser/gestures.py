"""What people do in a page: logging in, clicking, filling in fields, and dropping files."""

from selenium.webdriver.common.keys import Keys

PICTURE = """
    const canvas = document.createElement('canvas');
    [canvas.width, canvas.height] = arguments;
    const context = canvas.getContext('2d');
    context.fillStyle = 'white';
    context.fillRect(0, 0, canvas.width, canvas.height);
    context.fillStyle = 'black';
    context.font = '40px sans-serif';
    for (let y = 50; y < canvas.height; y += 60) context.fillText(`Line at ${y} of a long screenshot`, 20, y);
    return canvas.toDataURL(arguments[2]).split(',')[1];
"""


DROP_FILE = """
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File(['x'], 'x.txt'));
    document.getElementById('conversation').dispatchEvent(new DragEvent('drop', {dataTransfer, cancelable: true}));
"""

DROP_NAMED_FILE = """
    const dataTransfer = new DataTransfer();
    dataTransfer.items.add(new File([arguments[1]], arguments[0]));
    const drop = new DragEvent('drop', { dataTransfer, cancelable: true });
    document.getElementById('conversation').dispatchEvent(drop);
"""


def fill(person, selector, *keys):
    field = person.find(selector)
    field.clear()
    field.send_keys(*keys)


PASSWORD = "chalk and talk"


def click(person, *selectors):
    for selector in selectors:
        person.find(selector).click()


def log_in(person):
    fill(person, "#login-name", person.name)
    fill(person, "#login-password", PASSWORD, Keys.ENTER)
