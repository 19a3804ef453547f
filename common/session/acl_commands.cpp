// The ACL subcommands that do not change users. The other subcommands are executed by
// cluster/users/user_keeper.h.
#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "common/base/text.h"
#include "common/session/connection_handlers.h"

namespace ringhold {

namespace {

template <typename Texts>
void reply_texts(ReplyWriter& reply, const Texts& texts) {
  reply.array(texts.size());
  for (const auto& text : texts) reply.bulk(text);
}

// Returns each user's line for ACL LIST, by name. Users from the password file have salted hashes, which no
// rule can express.
std::map<std::string, std::string> user_lines(const UserDirectory& directory) {
  std::map<std::string, std::string> lines;
  for (const auto& [name, role] : directory.local_users().users()) {
    if (directory.users().is_retired(name)) continue;
    lines[name] = fmt::format("user {} on #... sanitize-payload ~* &* +@all{}", name,
                              role == Role::kAdmin ? "" : " -@admin");
  }
  const acl::UserSet& set = directory.users();
  if (lines.empty() || !set.users.empty())
    lines.emplace(acl::kDefaultUser, set.find(acl::kDefaultUser)->user->text());
  for (const auto& [name, entry] : set.users) lines[name] = entry.user->text();
  return lines;
}

void list_users(ConnectionContext& context) {
  const auto lines = user_lines(context.users);
  context.reply.array(lines.size());
  for (const auto& [name, line] : lines)
    context.reply.bulk(context.row.id == CommandId::kAclUsers ? name : line);
}

void list_tenants(ConnectionContext& context) {
  std::vector<std::string> lines;
  for (const Tenant& tenant : context.users.users().tenants.all())
    lines.push_back((tenant.is_removed ? "# removed: " : "") + tenant.text());
  reply_texts(context.reply, lines);
}

// Returns alternating field names and values.
std::vector<std::string> selector_fields(const acl::Selector& selector) {
  std::vector<std::string> fields = {"commands", selector.commands_text(), "keys", selector.keys_text(),
                                     "channels", selector.channels_text()};
  if (const std::string databases = selector.databases_text(); !databases.empty())
    fields.insert(fields.end(), {"databases", databases});
  return fields;
}

void describe_user(ConnectionContext& context) {
  ReplyWriter& reply = context.reply;
  const acl::UserSet::Entry* entry = context.users.users().find(context.args[2]);
  if (entry == nullptr) return reply.null();
  const acl::User& user = *entry->user;
  std::vector<std::string> own = selector_fields(user.selectors().front());
  if (!user.tenant().empty()) own.insert(own.end(), {"tenant", user.tenant()});
  reply.map(3 + own.size() / 2);
  reply.bulk("flags");
  reply.set(user.flags().size());
  for (const std::string_view flag : user.flags()) reply.bulk(flag);
  reply.bulk("passwords");
  reply_texts(reply, user.password_hashes());
  for (const std::string& text : own) reply.bulk(text);
  reply.bulk("selectors");
  reply.array(user.selectors().size() - 1);
  for (const acl::Selector& selector : std::span(user.selectors()).subspan(1)) {
    const std::vector<std::string> fields = selector_fields(selector);
    reply.map(fields.size() / 2);
    for (const std::string& text : fields) reply.bulk(text);
  }
}

void list_categories(ConnectionContext& context) {
  std::vector<std::string_view> names;
  if (context.args.size() == 2) {
    for (const auto& [name, commands] : acl::categories()) names.push_back(name);
    return reply_texts(context.reply, names);
  }
  const auto category = acl::categories().find(to_lower(context.args[2]));
  if (category == acl::categories().end())
    return context.reply.error(fmt::format("ERR Unknown category '{}'", printable(context.args[2])));
  for (const CommandRow& row : command_rows()) {
    if (category->second[static_cast<std::size_t>(row.id)]) names.push_back(row.name);
  }
  reply_texts(context.reply, names);
}

void dry_run(ConnectionContext& context) {
  ReplyWriter& reply = context.reply;
  const acl::UserSet::Entry* entry = context.users.users().find(context.args[2]);
  if (entry == nullptr)
    return reply.error(fmt::format("ERR User '{}' not found", printable(context.args[2])));
  acl::Words command = context.args.subspan(3);
  std::vector<std::string_view> rewritten;
  const CommandLookup found = find_full_command(command, rewritten);
  if (found.rejected != nullptr) return reply.error(found.error);
  if (found.row == nullptr || found.row->has(kInternal))
    return reply.error(fmt::format("ERR Command '{}' not found", printable(command.front())));
  const acl::Denial denial = entry->user->check({*found.row, command, context.client.database_number()});
  denial ? reply.bulk(denial.text(entry->user->name(), /*names_object=*/true)) : reply.ok();
}

constexpr std::string_view kNoInteger = "ERR value is not an integer or out of range";

void generate_password(ConnectionContext& context) {
  const auto bits = context.args.size() == 3 ? parse_int64(context.args[2]) : 256;
  if (!bits) return context.reply.error(kNoInteger);
  if (*bits < 1 || *bits > 4096) {
    return context.reply.error(
        "ERR ACL GENPASS argument must be the number of bits for the output password, a positive number up "
        "to 4096");
  }
  const auto digits = static_cast<std::size_t>((*bits + 3) / 4);
  std::string password;
  while (password.size() < digits) password += fmt::format("{:016x}", context.world.rng.next());
  context.reply.bulk(password.substr(0, digits));
}

void answer_about_log(ConnectionContext& context) {
  if (context.args.size() == 3 && equals_ignore_case(context.args[2], "reset")) {
    context.users.log().reset();
    return context.reply.ok();
  }
  const auto count = context.args.size() == 3 ? parse_int64(context.args[2]) : 10;
  if (!count) return context.reply.error(kNoInteger);
  context.users.log().write(context.reply, static_cast<std::size_t>(std::max<std::int64_t>(*count, 0)),
                            context.world.clock.wall_ms());
}

}  // namespace

void handle_acl(ConnectionContext& context) {
  if (context.row.arity == -2 && context.args.size() > 3) {
    return context.reply.error(fmt::format(
        "ERR unknown subcommand or wrong number of arguments for '{}'. Try ACL HELP.", context.args[1]));
  }
  switch (context.row.id) {
    case CommandId::kAclCat:
      return list_categories(context);
    case CommandId::kAclDryrun:
      return dry_run(context);
    case CommandId::kAclGenpass:
      return generate_password(context);
    case CommandId::kAclGetuser:
      return describe_user(context);
    case CommandId::kAclList:
    case CommandId::kAclUsers:
      return list_users(context);
    case CommandId::kAclLog:
      return answer_about_log(context);
    case CommandId::kAclRevoked:
      return reply_texts(context.reply, context.users.users().revoked);
    case CommandId::kAclTenants:
      return list_tenants(context);
    case CommandId::kAclWhoami:
      return context.reply.bulk(context.client.user);
    default:
      return handle_container_help(context);
  }
}

}  // namespace ringhold
