#include "common/json/selection.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <random>
#include <string>
#include <vector>

#include "common/json/canonical.h"
#include "common/json/merge.h"

namespace ringhold::json {

namespace {

using Tree = nlohmann::ordered_json;

std::string found_in(std::string_view document, std::string_view text, Budget&& budget = Budget()) {
  const auto path = Path::parse(text);
  if (!path) return path.error().message;
  std::string all;
  for (const Match& match : select(document, *path, budget))
    all.append(all.empty() ? "" : ",").append(match.in(document));
  return budget.is_spent() ? "spent" : all;
}

std::string after_splices(std::string_view document, Splices& splices) {
  if (splices.empty()) return std::string(document);
  splices.finish();
  const Replacement change = splices.replacement();
  return std::string(document).replace(change.at, change.removed, change.added);
}

// Draws documents and paths, and follows the paths through a tree by itself.
class TreeModel {
 public:
  explicit TreeModel(std::uint64_t seed) : random_(seed) {}

  Tree draw_tree(int depth) {
    const std::uint64_t kind = below(depth > 0 ? 10 : 5);
    if (kind < 5)
      return std::vector<Tree>{nullptr, below(4), 1.5, "]\"\\,\n}", std::string(below(80), '[')}[kind];
    Tree tree = kind < 7 ? Tree::array() : Tree::object();
    for (std::uint64_t left = below(5); left > 0; --left)
      tree.is_array() ? tree.push_back(draw_tree(depth - 1)) : void(tree[draw_name()] = draw_tree(depth - 1));
    return tree;
  }

  // Appends a segment to the path, and returns what it makes of the values.
  std::vector<Tree*> add_segment(std::string& path, const std::vector<Tree*>& values) {
    const bool descends = below(3) == 0;
    std::vector<Choice> choices(1 + below(4) / 3);
    path += descends ? "..[" : "[";
    for (Choice& choice : choices)
      path.append(draw_choice(choice)).append(&choice == &choices.back() ? "]" : ",");
    std::vector<Tree*> found;
    for (Tree* value : values) visit(*value, choices, descends, found);
    return found;
  }

 private:
  using Choice = std::function<void(Tree&, std::vector<Tree*>&)>;

  std::uint64_t below(std::uint64_t count) { return random_() % count; }
  std::string draw_name() { return std::vector<std::string>{"a", "b", "a\"", "ab"}[below(4)]; }

  std::string draw_choice(Choice& choice) {
    const std::string name = draw_name();
    const auto index = static_cast<int>(below(7)) - 3;
    const std::uint64_t kind = below(5);
    choice = [=](Tree& parent, std::vector<Tree*>& found) {
      const auto size = static_cast<int>(parent.size());
      int at = 0;
      for (const auto& child : parent.items()) {
        Tree& value = child.value();
        const int wanted = index < 0 ? size + index : index;
        const bool passes =
            value.is_object() && value.contains("a") && value["a"].is_number() && value["a"] > 1;
        if (kind == 0 || (kind == 1 && parent.is_object() && child.key() == name) || (kind == 4 && passes) ||
            (parent.is_array() && ((kind == 2 && at == std::max(wanted, 0)) || (kind == 3 && at >= wanted))))
          found.push_back(&value);
        ++at;
      }
    };
    return std::vector<std::string>{"*", Tree(name).dump(), std::to_string(index), fmt::format("{}:", index),
                                    "?(@.a>1)"}[kind];
  }

  static void visit(Tree& value, const std::vector<Choice>& choices, bool descends,
                    std::vector<Tree*>& found) {
    if (!value.is_structured()) return;
    for (const Choice& choice : choices) choice(value, found);
    for (Tree& child : value) {
      if (descends) visit(child, choices, descends, found);
    }
  }

  std::mt19937_64 random_;
};

Tree without_values(const Tree& tree, const std::vector<Tree*>& gone) {
  if (!tree.is_structured()) return tree;
  Tree kept = tree.is_array() ? Tree::array() : Tree::object();
  for (const auto& child : tree.items()) {
    if (std::ranges::count(gone, &child.value()) > 0) continue;
    const Tree value = without_values(child.value(), gone);
    tree.is_array() ? kept.push_back(value) : void(kept[child.key()] = value);
  }
  return kept;
}

Tree with_patches(const Tree& tree, const std::vector<Tree*>& targets, const Tree& patch) {
  Tree result = tree;
  auto copy = result.begin();
  for (auto child = tree.begin(); tree.is_structured() && child != tree.end(); ++child, ++copy)
    *copy = with_patches(*child, targets, patch);
  if (std::ranges::count(targets, &tree) > 0) result.merge_patch(patch);
  return result;
}

}  // namespace

TEST_CASE("paths: random ones select, remove and merge what they do in a tree") {
  std::size_t matched = 0;
  for (std::uint64_t seed = 0; seed < 5000; ++seed) {
    TreeModel model(seed);
    Tree tree = Tree::array({model.draw_tree(4), model.draw_tree(3)});
    const std::string document = tree.dump();
    REQUIRE(Canonical::of(tree.dump(2))->text() == document);
    std::string text = "$";
    std::vector<Tree*> values = {&tree};
    for (std::uint64_t left = 1 + seed % 3; left > 0; --left) values = model.add_segment(text, values);
    INFO(text, " in ", document);
    Budget budget;
    const Matches matches = select(document, *Path::parse(text), budget);
    REQUIRE(matches.size() == values.size());
    for (std::size_t i = 0; i < values.size(); ++i) REQUIRE(matches[i].in(document) == values[i]->dump());
    matched += values.size();

    Splices removal(document, budget);
    removal.remove(matches);
    REQUIRE(after_splices(document, removal) == without_values(tree, values).dump());

    const Tree patch = model.draw_tree(2);
    Splices merger(document, budget);
    merge_into(document, matches, patch.dump(), merger, budget);
    REQUIRE(after_splices(document, merger) == with_patches(tree, values, patch).dump());
  }
  CHECK(matched > 3000);
}

TEST_CASE("paths: slices, filters and legacy forms") {
  const std::string_view document =
      R"({"n":[0,1,2,3,4],"max":2,"o":[{"a":1,"s":"b"},{"a":1.0,"s":"a\n"},{"a":[1,{"x":1,"y":2}]},{"b":null}],"a b":{"$c":7}})";
  const std::pair<std::string_view, std::string_view> paths[] = {
      {"$.n[::2]", "0,2,4"},
      {"$.n[::-1]", "4,3,2,1,0"},
      {"$.n[3:0:-2]", "3,1"},
      {"$.n[-99:99999999999999999999:4]", "0,4"},
      {"$.n[::0]", ""},
      {"$.n[-6]", "0"},
      {"$.n[-9,9]", "0"},
      {"$.max[?(@>1)][?(@<3)]", "2"},
      {"$.max[?(@>2)]", ""},
      {"$.max[?(@>1)].a", ""},
      {"$.n..[?(@>3)]", "4"},
      {"$.n[ 1 , 1 ]", "1,1"},
      {"$.n[?@ > $.max]", "3,4"},
      {"$.n[?(@<1 || @>=3 && @!=4)]", "0,3"},
      {"$.n[?(!(@ <= 3))]", "4"},
      {"$.o[?(@.a==1)].s", R"("b","a\n")"},
      {"$.o[?(@.s<'a ')].a", "1.0"},
      {R"($.o[?(@.a==[1.0, {"y":2,"x":1}])].a[0])", "1"},
      {"$.o[?(@.b)]", R"({"b":null})"},
      {"$.o[?(!@.a)]", R"({"b":null})"},
      {"$.o[?(@.s!='b' && @.b==null)].b", "null"},
      {"$.o[?(@.nothing==@.nowhere)]", ""},
      {"$['a b'].$c", "7"},
      {"a b.$c", "7"},
      {".[\"n\"].[1]", "1"},
      {"$.", "expected a name at position 3"},
      {"$.a b", "expected '.' or '[' at position 5"},
      {"$.n[1", "expected ']' at position 6"},
      {"$.n[x]", "expected an index, a name in quotes, '*' or '?' at position 5"},
      {"$['a", "expected a closing quote at position 5"},
      {"$.n[?(@>)]", "expected '@', '$' or a value at position 9"},
      {"$.n[?(1)]", "expected a comparison at position 8"},
      {"$.n[?(@ =~ 'a')]", "Ringhold has no regular expressions in filters at position 9"},
      {"$.\xFF", "invalid UTF-8 at position 3"},
      {"", "expected a name at position 1"}};
  for (const auto& one : paths) CHECK_MESSAGE(found_in(document, one.first) == one.second, one.first);
  CHECK(found_in(document, "$[?" + std::string(50, '(')).starts_with("more than 16 filters"));
  CHECK(found_in(document, "$." + std::string(limits::kPathBytesMax, 'a')).starts_with("the path is longer"));
}

TEST_CASE("paths: the work follows the size of the document, whatever its depth") {
  std::string elements;
  for (int i = 0; i < 10'000; ++i) elements += fmt::format(R"({{"n":{}}},)", i);
  const std::string document = std::string(120, '[') + elements + "0" + std::string(120, ']');
  const auto with_passes = [&document](std::uint64_t passes) {
    Budget budget;
    budget.step(limits::kPathStepsMax - passes * document.size());
    return budget;
  };
  CHECK(found_in(document, "$..[?(@.n==9999)].n", with_passes(32)) == "9999");
  CHECK(found_in(document, "$..[?(@.n==$..[9999].n)].n", with_passes(64)) == "9999");
  CHECK(found_in(document, "$..*..*..*", with_passes(64)) == "spent");
  CHECK(found_in(document, "$..*", Budget(1000)) == "spent");
}

TEST_CASE("paths: a small document allows little work, whatever its command has left") {
  const auto times = [](std::size_t count, std::string_view text) {
    std::string all;
    while (count-- > 0) all += text;
    return all;
  };
  const std::string deep = times(120, "[") + times(120, "]");
  for (const std::string& path : {"$" + times(3, "..*") + ".x", "$" + times(16, "[0,0]") + ".x",
                                  std::string("$..[?(@..[?(@..x)])]"), std::string("$..[?(@..*<$..*)]")})
    CHECK_MESSAGE(found_in(deep, path) == "spent", path);
  const std::string wide = "[[[\"" + times(10'000, "x") + "\"]]]";
  CHECK(found_in(wide, "$[0,0][0,0,0,0][0" + times(999, ",0") + "]").substr(0, 9) == "spent");

  const std::string dense =
      "[" + times(100'000, "1,") + times(2000, times(30, "[") + times(30, "]") + ",") + "1]";
  for (const std::string& path :
       {std::string("$..*"), std::string("$..[-1,::2]"), std::string("$..[?(@.a||@<=0)]"),
        "$[?(@==0" + times(20, "||@<=0") + ")]"}) {
    CHECK_MESSAGE(found_in(dense, path) != "spent", path);
    CHECK_MESSAGE(found_in(deep, path) != "spent", path);
  }
  CHECK(found_in(deep, "$..*..*") != "spent");
  const std::string thread = times(60, "[" + times(300, "1,")) + "1" + times(60, "]");
  CHECK(found_in(thread, "$..[?(@..x||@..y)]") != "spent");
  const std::string two_lists = "[[" + times(700, "1000,") + "7],[" + times(700, "2000,") + "7]]";
  CHECK(found_in(two_lists, "$[0][?(@==$[1][*])]") == "7");
}

}  // namespace ringhold::json
