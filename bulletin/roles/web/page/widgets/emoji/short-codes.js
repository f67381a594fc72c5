// @ts-check
// Emoji short codes, as in Slack and on GitHub, with some Portuguese ones. The most used come first.

const TABLE = `
👍 +1 thumbsup joinha|❤️ heart coracao|😂 joy risada|🎉 tada party festa|😄 smile sorriso|🙏 pray obrigado|✅ white_check_mark check feito|👀 eyes olhos
🔥 fire fogo|👏 clap palmas|🤔 thinking pensando|😅 sweat_smile|😊 blush|😉 wink piscada|😍 heart_eyes|😢 cry triste|😭 sob choro|😮 open_mouth surpresa
👎 -1 thumbsdown|👋 wave oi tchau|👌 ok_hand|💪 muscle forca|🙌 raised_hands|✋ raised_hand mao|🤝 handshake|🤞 crossed_fingers|✌️ v|👉 point_right|👈 point_left
👆 point_up|👇 point_down|🤷 shrug|🤦 facepalm|🙋 raising_hand|😀 grinning|😃 smiley|😁 grin|😆 laughing|🤣 rofl|🙂 slightly_smiling_face|🙃 upside_down_face
😇 innocent anjo|🥰 smiling_face_with_hearts|😘 kissing_heart beijo|😋 yum|😛 stuck_out_tongue|🤗 hugs abraco|🤩 star_struck|🥳 partying_face|😎 sunglasses|🤓 nerd_face
😏 smirk|😐 neutral_face|😑 expressionless|🙄 roll_eyes|😬 grimacing|😌 relieved|😔 pensive|😕 confused|😟 worried|😞 disappointed|🥺 pleading_face|😳 flushed
😱 scream susto|😡 rage raiva|😠 angry|🤯 exploding_head|😴 sleeping sono|🥱 yawning_face|😷 mask|🤒 face_with_thermometer doente|🤢 nauseated_face|🥵 hot_face
🥶 cold_face|🤫 shushing_face|🙈 see_no_evil|💀 skull caveira|👻 ghost|🤖 robot|💩 poop|💔 broken_heart|💚 green_heart|💙 blue_heart|💛 yellow_heart|💜 purple_heart
💯 100|✨ sparkles|⭐ star estrela|💥 boom|💤 zzz|⚡ zap|🚀 rocket foguete|🏆 trophy trofeu|🥇 first_place_medal|🎯 dart|🎁 gift presente|🎈 balloon|🎊 confetti_ball
🎂 birthday aniversario|🍰 cake bolo|🍕 pizza|🍔 hamburger|🍿 popcorn pipoca|🍎 apple|☕ coffee cafe|🍺 beer cerveja|🍻 beers|⚽ soccer futebol|🏀 basketball
🎮 video_game|🎵 musical_note musica|🎨 art|📷 camera|📚 books livros|📖 book livro|📝 memo|✏️ pencil lapis|🎓 mortar_board formatura|🏫 school escola|🧠 brain
🧪 test_tube|💡 bulb ideia|📌 pushpin|📎 paperclip|📅 date calendar calendario|⏰ alarm_clock|⏳ hourglass_flowing_sand|📣 mega|📢 loudspeaker aviso|🔔 bell sino
💬 speech_balloon|✉️ email|📞 telephone_receiver|📱 iphone celular|💻 computer|🔗 link|🔍 mag|🔒 lock|🔓 unlock|🔑 key chave|🔧 wrench|🔨 hammer|⚙️ gear|🐛 bug|📦 package
📈 chart_with_upwards_trend|📉 chart_with_downwards_trend|💰 moneybag|🚧 construction|🚨 rotating_light|⚠️ warning atencao|❌ x|🚫 no_entry_sign|❓ question duvida
❗ exclamation|✔️ heavy_check_mark|➕ heavy_plus_sign|🆗 ok|🆕 new|🆘 sos|🔴 red_circle|🟡 yellow_circle|🟢 green_circle|➡️ arrow_right|⬅️ arrow_left|⬆️ arrow_up
⬇️ arrow_down|☀️ sunny sol|☁️ cloud|☔ umbrella chuva|❄️ snowflake|🌈 rainbow|🌙 crescent_moon lua|🌱 seedling|🌹 rose|🍀 four_leaf_clover|🌎 earth_americas|🏠 house casa
🚌 bus onibus|🚗 car|✈️ airplane|🚢 ship|🐶 dog cachorro|🐱 cat gato|🐍 snake|🦄 unicorn`;

/** The emoji of each short code. */
export const EMOJI = new Map(TABLE.trim().split(/[|\n]/).flatMap((entry) => {
  const [emoji, ...codes] = entry.split(' ');
  return codes.map((code) => [code, emoji]);
}));
