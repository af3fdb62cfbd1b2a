#include "app/cli/import_file.hpp"

#include <algorithm>
#include <chrono>
#include <fstream>
#include <limits>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <ostream>
#include <utility>

#include <crema/calendar.hpp>
#include <crema/text.hpp>
#include "app/import/csv_conversion.hpp"
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"
#include "core/import/import_line.hpp"
#include "core/import/line_id.hpp"

namespace crema::cli {

namespace {

constexpr const char* nothing_changed = "Nothing was changed. Correct the file or the options, and repeat the command.";

// Reads a file line by line, in bounded memory.
class line_reader {
 public:
  /// Reads `in` from its beginning. `file` is its name for errors.
  line_reader(std::istream& in, const std::filesystem::path& file) : file_(file), in_(in), buffer_(import_batch_bytes_max) {
    in_.clear();
    size = static_cast<std::uint64_t>(in_.seekg(0, std::ios::end).tellg());
    in_.seekg(0);
  }

  /// Reads the next line. Returns false at the end of the file.
  bool next() {
    in_.getline(buffer_.data(), std::ssize(buffer_));
    if (in_.bad())
      throw command_failed(file_.string() + " cannot be read after line " + std::to_string(number) + "; check the file and its disk.");
    if (in_.gcount() == 0) return false;
    ++number;
    bytes_read += static_cast<std::uint64_t>(in_.gcount());
    is_too_long = in_.fail();
    std::string_view all(buffer_.data(), static_cast<std::size_t>(in_.gcount()) - (in_.good() ? 1 : 0));
    text = take_import_line(all);
    if (!is_too_long) return true;
    in_.clear();
    in_.ignore(std::numeric_limits<std::streamsize>::max(), '\n');
    return true;
  }

  std::uint64_t number = 0, bytes_read = 0, size = 0;
  std::string_view text;
  bool is_too_long = false;  ///< if true, `text` holds only the beginning of the line

 private:
  const std::filesystem::path& file_;
  std::istream& in_;
  std::vector<char> buffer_;
};

// The lines of a file that the node has already imported, as the node reports them for one import name.
class finished_lines {
 public:
  explicit finished_lines(const nlohmann::json& report) {
    for (const auto& b : array_at(report, "blocks")) {
      const auto checksum = number_from<std::uint64_t>(text_at(b, "checksum"));
      blocks_[b.at("firstLine").get<std::uint64_t>()].push_back({b.at("imported").get<std::string>(), checksum});
    }
  }

  enum class status : std::uint8_t {
    unknown,   ///< the line is not imported
    imported,  ///< it may be left out, if changed_lines() finds nothing
    /// The line is imported, but an erasure has removed the checksum of its block. Only the node can compare it.
    unchecked
  };
  /// If the line is imported, adds it to the checksums that changed_lines() compares.
  status visit(std::uint64_t number, std::string_view text) {
    auto after = blocks_.upper_bound(number);
    if (after == blocks_.begin()) return status::unknown;
    auto& [first, of_shards] = *--after;
    const auto block = std::ranges::find_if(of_shards, [at = number - first](const block_of_shard& b) { return b.has(at); });
    if (block == of_shards.end()) return status::unknown;
    block->sum_in_file += checksum_of_line(number, text);
    return block->checksum ? status::imported : status::unchecked;
  }

  /// Detects lines that were edited after they had been imported. The node reports one checksum for each block of consecutive lines. This
  /// function finds the first block whose checksum does not match the file, and returns the numbers of that block's first and last lines.
  /// Call it after visit() has been called once for each line.
  std::optional<std::pair<std::uint64_t, std::uint64_t>> changed_lines() const {
    for (const auto& [first, of_shards] : blocks_)
      for (const auto& block : of_shards)
        if (block.checksum && *block.checksum != block.sum_in_file) return std::pair(first, first + block.size() - 1);
    return std::nullopt;
  }

 private:
  struct block_of_shard {
    std::string hex_bits;
    std::optional<std::uint64_t> checksum;
    std::uint64_t sum_in_file = 0;

    std::uint64_t size() const { return hex_bits.size() / 2 * 8; }
    bool has(std::uint64_t at) const {
      return at < size() && (hex_digit(hex_bits[at / 8 * 2 + (at % 8 < 4 ? 1 : 0)]) >> (at % 4) & 1) != 0;
    }
  };
  std::map<std::uint64_t, std::vector<block_of_shard>> blocks_;  // by their first line
};

class file_import {
 public:
  file_import(const remote& node, const import_options& options, std::istream& lines, import_progress& progress, const import_clock& clock)
      : node_(node),
        clock_(clock),
        file_(options.file),
        name_(options.name),
        target_("/actuator/imports/" + percent_encoded(name_)),
        has_items_(!options.csv.item_files.empty()),
        lines_(lines),
        progress_(progress),
        finished_(node.fetch(target_)) {
    node.require_all_shards();
  }

  // Reads the whole file before anything is sent, so that a mistake in its last line leaves the system as it was. `system` is null if the
  // lines are known to be valid.
  void check(const system_declaration* system) {
    constexpr std::uint64_t shown_max = 20, previewed_max = 3, lines_per_report = 1024;
    std::string errors;
    std::uint64_t count = 0;
    for (line_reader line(lines_, file_); line.next();) {
      if (line.number % lines_per_report == 1) progress_.advance("Checking", line.bytes_read, line.size);
      if (line.text.empty() && !line.is_too_long) continue;
      if (++total_ <= previewed_max) first_lines_.emplace_back(line.number, line.text);
      if (finished_.visit(line.number, line.text) != finished_lines::status::unknown)
        ++done_before_;
      else if (const auto why = system != nullptr ? error_in(line, *system) : std::nullopt; why && ++count <= shown_max)
        errors += describe(line.number, *why) + "\n";
    }
    if (const auto changed = finished_.changed_lines())
      throw command_failed(
          "Lines " + std::to_string(changed->first) + " to " + std::to_string(changed->second) + " of " + file_.string() +
          " differ from the lines that were imported under the name " + in_quotes(name_) +
          ". Nothing was changed.\nTo resume that import, keep its imported lines and its options as they were, with the same line "
          "numbers. To import other data, give them another name with --name.");
    if (count > shown_max) errors += "There are " + std::to_string(count - shown_max) + " more invalid lines.\n";
    if (count > 0) throw command_failed(errors + nothing_changed);
  }

  int preview() {
    progress_.clear();
    auto first = nlohmann::json::array();
    for (const auto& [number, text] : first_lines_) first.push_back(json_or_discarded(text));
    const nlohmann::json report{{"name", name_}, {"toImport", total_ - done_before_}, {"skipped", done_before_}, {"first", first}};
    return node_.print(report, [&](const nlohmann::json&) {
      for (const auto& [number, text] : first_lines_) node_.out << file_.string() << ':' << number << ": " << text << '\n';
      node_.out << "No error was found, and nothing was changed. Lines to import: " << total_ - done_before_ << ".";
      end_summary();
    });
  }

  int send() {
    std::string batch;
    std::uint64_t first = 0, commands = 0, new_commands = 0, done = 0;
    const auto flush = [&] {
      // Another copy of this import may have imported some of the lines meanwhile.
      const auto own = commands > 0 ? std::min(new_commands, send_batch(first, batch).value_or(new_commands)) : 0;
      done += own;
      done_before_ += new_commands - own;
      batch.clear();
      commands = new_commands = 0;
      progress_.advance("Importing", done_before_ + done, total_, "lines");
    };
    flush();
    for (line_reader line(lines_, file_); line.next();) {
      const auto status = line.text.empty() ? finished_lines::status::imported : finished_.visit(line.number, line.text);
      const auto text = status == finished_lines::status::imported ? std::string_view() : line.text;
      if (commands == batch_commands_max || batch.size() + text.size() + 1 > import_batch_bytes_max) flush();
      if (batch.empty() && text.empty()) continue;
      if (batch.empty()) first = line.number;
      batch.append(text).push_back('\n');  // a skipped line is sent empty, so that the following lines keep their numbers
      if (!text.empty()) ++commands;
      if (status == finished_lines::status::unknown) ++new_commands;
    }
    flush();
    progress_.clear();
    return node_.print({{"name", name_}, {"imported", done}, {"skipped", done_before_}}, [&](const nlohmann::json&) {
      node_.out << "The import " << in_quotes(name_) << " is complete. Lines imported: " << done << ".";
      end_summary();
    });
  }

 private:
  static constexpr std::uint64_t batch_commands_max = 4096;
  // The time limit for one batch of lines. It is long enough even if every line waits for the commit of the line before it.
  static constexpr std::chrono::seconds batch_time_limit{600};
  // How long to retry while the node is busy or has no leader. The period starts again whenever a line is imported.
  static constexpr std::chrono::seconds retry_time_limit{60};
  static constexpr std::chrono::milliseconds pause_min{20}, pause_max{2000};
  static constexpr const char* how_to_resume = "Repeat the command to resume; no line is imported twice.";

  static std::optional<std::string> error_in(const line_reader& line, const system_declaration& system) {
    if (line.is_too_long)
      return "The line is longer than " + std::to_string(import_batch_bytes_max - 1) + " bytes; split it into several commands.";
    const auto read = read_import_line(system, line.text);
    return read ? std::nullopt : std::optional(reason_of(read.why()));
  }

  std::string describe(std::uint64_t number, const std::string& why) const {
    return file_.string() + ":" + std::to_string(number) + ": " + one_line(why, long_text);
  }

  void end_summary() const {
    if (done_before_ > 0) node_.out << " Lines that were imported before: " << done_before_ << ".";
    node_.out << '\n';
  }

  // The node skips lines that it has already imported, so it is safe to send a batch again when its outcome is uncertain. Returns
  // the number of lines that the node has imported. After a retry, that number is unknown.
  std::optional<std::uint64_t> send_batch(std::uint64_t first, const std::string& lines) {
    auto pause = pause_min;
    bool is_retry = false;
    for (auto give_up_at = clock_.now() + retry_time_limit;; pause = std::min(2 * pause, pause_max), is_retry = true) {
      const auto outcome = post(first, lines);
      const auto& stopped = member_at(outcome, "stopped");
      if (stopped.is_null()) return is_retry ? std::nullopt : std::optional(outcome.value("imported", std::uint64_t{0}));
      const auto why = describe(stopped.at("line").get<std::uint64_t>(), text_at(stopped, "detail", long_text));
      if (member_at(stopped, "retryable") != true)
        throw command_failed(why + "\nAll earlier lines are imported, and perhaps some later ones. Correct this line, or make it empty" +
                             (has_items_ ? " and remove its items. " : ". ") + how_to_resume);
      if (outcome.value("imported", 0) > 0) {
        give_up_at = clock_.now() + retry_time_limit;
        pause = pause_min;
      }
      if (clock_.now() >= give_up_at) throw command_failed(why + "\n" + how_to_resume);
      progress_.mention("Trying again: " + why);
      clock_.sleep(pause);
    }
  }

  nlohmann::json post(std::uint64_t first, const std::string& lines) const try {
    auto r = node_.request("POST", target_ + "/lines?firstLine=" + std::to_string(first), lines, batch_time_limit);
    r.content_type = "application/octet-stream";
    const auto answer = node_.send(std::move(r), nullptr, remote::repeating::is_safe);
    if (answer.status != 429 && answer.status != 503) return node_.document_of(answer);
    return {{"stopped", {{"line", first}, {"detail", text_at(json_or_discarded(answer.body), "detail", long_text)}, {"retryable", true}}}};
  } catch (const unreachable& e) { throw unreachable(e.what() + std::string("\n") + how_to_resume); }

  const remote& node_;
  const import_clock& clock_;
  const std::filesystem::path& file_;
  const std::string name_, target_;
  const bool has_items_;
  std::istream& lines_;
  import_progress& progress_;
  finished_lines finished_;
  std::uint64_t total_ = 0, done_before_ = 0;                       // counts of the lines that are not empty
  std::vector<std::pair<std::uint64_t, std::string>> first_lines_;  // with their numbers
};

std::fstream open_json_lines(const system_declaration& system, const std::filesystem::path& file) {
  if (const auto ending = csv::comparable(file.extension().string()); ending == "csv" || ending == "tsv") {
    const auto commands = importable_commands(system);
    throw usage_error("A CSV file needs --command with the command for its rows: " + csv::quoted_list({commands.begin(), commands.end()}) +
                      ".");
  }
  std::fstream lines(file, std::ios::in | std::ios::binary);
  if (!lines) throw command_failed(file.string() + " cannot be opened; check its permissions.");
  return lines;
}

std::fstream convert_csv(const system_declaration& system, const import_options& options, import_progress& progress) try {
  auto converted = csv::convert(system, options.file, options.csv, [&](const std::string& stage, std::uint64_t done, std::uint64_t total) {
    progress.advance(stage, done, total);
  });
  for (const auto& note : converted.notes) progress.print(note);
  return std::move(converted.lines);
} catch (const csv::file_error& e) { throw command_failed(e.what() + std::string("\n") + nothing_changed); }

}  // namespace

int import_file(const remote& node, const std::vector<system_declaration>& systems, import_options options, std::ostream& progress,
                const import_clock& clock) {
  auto& name = options.name;
  if (!std::filesystem::is_regular_file(options.file))
    throw usage_error(options.file.string() + " is not a regular file. An import reads its lines twice, so write them to a file first.");
  if (name.empty()) name = options.file.filename().string();
  if (name == "." || name == ".." || name.find('/') != std::string::npos)
    throw usage_error("--name " + name + ": must be a valid file name, without a slash");
  const auto info = node.fetch("/actuator/info");
  const auto served = text_at(info, "system");
  const auto system = std::ranges::find(systems, served, &system_declaration::name);
  if (system == systems.end())
    throw command_failed("The node serves " + in_quotes(served) +
                         ", which this program does not declare. Run the import with the program that the node runs.");
  if (const auto zone = text_at(info, "timeZone"); options.csv.time_zone.empty() && is_time_zone(zone)) options.csv.time_zone = zone;
  import_progress report(progress, options.shows_progress_bar, clock);
  const bool is_csv = !options.csv.command.empty();
  auto lines = is_csv ? convert_csv(*system, options, report) : open_json_lines(*system, options.file);
  file_import all(node, options, lines, report, clock);
  all.check(is_csv ? nullptr : &*system);
  return options.is_dry_run ? all.preview() : all.send();
}

}  // namespace crema::cli
