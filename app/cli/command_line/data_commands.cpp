// The commands for stored data: export, verify, backup, restore, recover, check-upgrade and forget.
#include <nlohmann/json.hpp>

#include "app/cli/command_line/commands.hpp"
#include "app/cli/sql_export.hpp"
#include "core/base/text/program_name.hpp"
#include "core/base/text/text.hpp"
#include "core/encoding/json.hpp"

namespace crema::cli {

namespace {

struct data_arguments {
  std::string directory, restore_to, erasures, timeout = "30m";
  std::vector<std::string> microservices, recovered, subjects;
  std::uint32_t shards = 0;
  bool rebuild_views = false, dry_run = false, replay = false, yes = false, list = false, earlier_timeline = false;
};

// The time limit of `crema backup`. It is generous, because a backup copies all data.
constexpr std::chrono::seconds backup_limit{4 * 3600};

// `directory` is a path on the node's machine. A relative path is resolved against the working directory of this process.
int backup(const remote& node, const std::string& directory) {
  const bool is_url = directory.find("://") != std::string::npos;  // a URL is passed on unchanged, so that the node can reject it
  const auto absolute = is_url ? directory : std::filesystem::absolute(directory).lexically_normal().string();
  const nlohmann::json wanted{{"directory", absolute}};
  return node.change(
      node.request("POST", "/actuator/backup", dump_json(wanted), backup_limit),
      "The backup is in " + absolute + with_program_name(". Restore it with: crema restore ") + absolute + " --data NEW_DIRECTORY");
}

restore_options restore_options_from(const command_line& line, const data_arguments& args) {
  const bool names_system = line.root().get_subcommand("restore")->count("--system") > 0;
  restore_options o{
      names_system ? line.common().system : "", line.settings(), args.directory, {}, {}, args.dry_run, args.erasures, args.shards};
  o.replay = args.replay;
  o.microservices = args.microservices;
  if (args.restore_to.empty()) return o;
  timestamp time;
  if (const auto sequence = number_from<std::uint64_t>(args.restore_to))
    o.to_sequence = *sequence;
  else if (parse_iso_text(args.restore_to, time))
    o.to_time = time;
  else
    throw usage_error("--to " + args.restore_to + ": must be an event's offset, or a time such as 2021-02-25T04:28:24.716Z");
  return o;
}

void add_export(command_line& line, data_arguments& args) {
  auto& c = line.add_remote(line.root(), "export", "Export the collections of a running node as tables for DuckDB",
                            [&] { return export_tables(line.node(), line.callbacks().declarations(), args.directory); });
  c.add_option("DIR", args.directory, "A new or empty directory")->required();
  c.add_option("--token", line.common().token, "A manager's token")->envname("CREMA_TOKEN");
  c.footer(
      "Each list field becomes a separate table. All tables show one state. See docs/how-to/use-duckdb.md.\n"
      "Examples:\n"
      "  crema export tables\n"
      "  duckdb -cmd \"IMPORT DATABASE 'tables'\"");
}

void add_verify(command_line& line, data_arguments& args) {
  auto& c = line.add_command(line.root(), "verify", "Check a data directory: format, checksums, state against journal", [&] {
    return line.callbacks().verify({line.common().system, line.settings(), args.rebuild_views, line.common().json});
  });
  c.add_flag("--rebuild-views", args.rebuild_views, "Also rebuild every view from the journal and compare it");
  c.add_flag("--json", line.common().json, "Print JSON");
  line.add_system_option(c, "--system");
  line.add_settings_options(c);
  c.footer(
      "Stop the node first. The check begins with the pages of the data file. If pages are damaged, the report lists\n"
      "only those pages. Otherwise the journal is read once, and all derived data is compared with it.\n"
      "Exit code 1: problems were found; the report says where, and how to repair them.\n"
      "Examples:\n"
      "  crema verify --data ./data\n"
      "  crema verify --rebuild-views\n"
      "  crema verify --json | jq .faults");
}

void add_backup(command_line& line, data_arguments& args) {
  auto& b = line.add_remote(line.root(), "backup", "Take a consistent online backup of a running node",
                            [&] { return backup(line.node(), args.directory); });
  b.add_option("DIR", args.directory, "A directory on the node's machine: new or empty")->required();
  b.footer(
      "For a continuous backup to a directory or a bucket, set backup.url.\n"
      "Examples:\n"
      "  crema backup /var/backups/crema-1");

  auto& r = line.add_command(line.root(), "restore", "Create a data directory from a backup",
                             [&] { return line.callbacks().restore(restore_options_from(line, args)); });
  r.add_option("BACKUP", args.directory, "The directory of a backup, or the backup.url of a continuous backup")->required();
  r.add_option("--to", args.restore_to, "The last event to keep: its offset, or a time; by default all")->type_name("SEQ|TIME");
  r.add_flag("--dry-run", args.dry_run, "Report what would be restored, and write nothing");
  r.add_flag("--replay", args.replay, "Derive all rows from the journal again, instead of copying them");
  r.add_option("--erasures", args.erasures,
               "Also repeat the erasures listed in this file: the file 'erasures' in a data directory or a backup")
      ->check(CLI::ExistingFile);
  r.add_option("--shards", args.shards, "Number of shards to restore into (cluster.shards); default: unchanged")->check(CLI::Range(1, 64));
  r.add_option("--microservices", args.microservices,
               "Split the data into these microservices: each, none, or groups as in cluster.microservices; default: unchanged")
      ->type_name("SPLIT")
      ->delimiter(',')
      ->allow_extra_args(false);
  line.add_system_option(r, "--system");
  line.add_settings_options(r);
  r.footer(
      "By default the backup is copied, and every checksum is checked. With --to or a new number of shards, its journal is replayed.\n"
      "With a time, the restore ends at the last record up to that time. If the clock was set back, a time can occur more than\n"
      "once: then the matching offsets are listed. If an offset or a time is not in the journal, the error shows the\n"
      "valid range. In a damaged backup, only the journal has to be readable up to --to: the rest is rebuilt.\n"
      "Examples:\n"
      "  crema restore /var/backups/crema-1 --data ./data-restored\n"
      "  crema restore s3://bucket/crema --data ./data --set backup.s3.credentialsFile=./key\n"
      "  crema restore /var/backups/crema-1 --data ./yesterday --to 2021-02-25T04:28:24Z\n"
      "  crema restore /var/backups/crema-1 --data ./before --to 4711\n"
      "  crema restore /var/backups/crema-1 --to 4711 --dry-run\n"
      "  crema restore /mnt/archive/crema-1 --data ./data-new --erasures ./data/erasures\n"
      "  crema restore ./data --data ./data-3 --shards 3            split one node's data into three shards\n"
      "  crema restore ./data --data ./split --microservices each   one directory for each context");
}

void add_recover(command_line& line, data_arguments& args) {
  auto& c = line.add_command(line.root(), "recover", "Recover a shard or microservice whose data is damaged, lost or reverted", [&] {
    return line.callbacks().recover({line.settings(), args.directory, args.recovered, args.yes, args.earlier_timeline});
  });
  c.add_option("--from", args.directory, "A single or continuous backup; default: backup.url, or the backup that the node last wrote to")
      ->type_name("BACKUP");
  c.add_option(
       "--shard", args.recovered,
       "A microservice, a shard's number, or coordination; may be repeated. Default: the shards in the directory, or cluster.contexts")
      ->type_name("NAME|N")
      ->allow_extra_args(false);
  c.add_flag("--earlier-timeline", args.earlier_timeline,
             "Return to the timeline that an earlier recovery abandoned; events recorded since that recovery are lost");
  c.add_flag("--yes", args.yes, "Perform the recovery. Without this flag, only print what would be kept and lost");
  line.add_system_option(c, "--system");
  line.add_settings_options(c);
  c.footer(
      "Stop this node first; other microservices and shards keep running. If each of this node's shards has a running majority\n"
      "of other replicas, you do not need this command: move the node's directory away, and start the node.\n"
      "The command uses the node's data file and the intact part of its log, unless the backup has changes that they lack.\n"
      "The node becomes the only member of the shard, in a new timeline. The former files are kept in the folder 'replaced'.\n"
      "Then start the node as usual, and settle what was lost with crema losses. See docs/how-to/recover-a-shard.md.\n"
      "Exit code 1: nothing was recovered, because of an error or because --yes is missing.\n"
      "Examples:\n"
      "  crema recover --data ./data                   a damaged log, a reverted volume, or the last node of a cluster\n"
      "  crema recover --data ./data --yes\n"
      "  crema recover --data ./data --from s3://bucket/live --shard {other} --yes    a microservice has lost its disk\n"
      "  crema recover --data ./n3 --from /var/backups/crema-1 --shard 2 --yes");
}

void add_check_upgrade(command_line& line, data_arguments& args) {
  auto& c = line.add_command(line.root(), "check-upgrade", "Report what this build would change in the data of a backup", [&] {
    return line.callbacks().check_upgrade({"", line.settings(), args.directory, {}, {}, true, {}});
  });
  c.add_option("BACKUP", args.directory, "The directory of a backup, or the backup.url of a continuous backup")->required();
  line.add_settings_options(c);
  c.footer(
      "Run this command with a new build before you deploy the build. It changes nothing. It reports whether a node would start,\n"
      "what the node would rebuild, and which states and view rows the new build computes differently, with counts and examples.\n"
      "Exit code 1: a node would not start, a function throws, or rows differ although their version was not raised.\n"
      "Examples:\n"
      "  crema check-upgrade /var/backups/crema-1\n"
      "  crema check-upgrade s3://bucket/crema --set backup.s3.credentialsFile=./key");
}

void add_forget(command_line& line, data_arguments& args) {
  auto& c = line.add_remote(line.root(), "forget", "Erase a person's data on a running node or cluster", [&] {
    if (args.list) return line.node().list("/actuator/erasures", "erasures", {"id", "requestedAt", "state"}, "There are no erasures.");
    if (args.subjects.empty()) throw usage_error("name the person to erase, as FIELD=TEXT or CONTEXT/ID, or use --list");
    return forget(line.node(), args.subjects, args.dry_run, args.timeout, line.err());
  });
  auto* const subjects = c.add_option("SUBJECT", args.subjects, "FIELD=TEXT of a personal field, or an aggregate as CONTEXT/ID");
  auto* const list = c.add_flag("--list", args.list, "List the erasures and their progress")->excludes(subjects);
  c.add_flag("--dry-run", args.dry_run, "Print the person's data as JSON, and erase nothing")->excludes(list);
  c.add_option("--timeout", args.timeout, "How long to wait: 30s, 10m, 2h")->capture_default_str();
  c.footer(
      "This cannot be undone. Amounts and invariants are not affected. Older backups still contain the data, so take a full backup "
      "afterwards.\n"
      "Exit code 0: the erasure is complete on all nodes. 1: no data matches, or the timeout expired.\n"
      "Examples:\n"
      "  crema forget {personal}=TEXT --dry-run >person.json\n"
      "  crema forget {personal}=TEXT {context}/17\n"
      "  crema forget --list");
}

}  // namespace

void add_data_commands(command_line& line) {
  auto& args = line.make_arguments<data_arguments>();
  add_import_command(line);
  add_export(line, args);
  add_verify(line, args);
  add_backup(line, args);
  add_recover(line, args);
  add_check_upgrade(line, args);
  add_forget(line, args);
}

}  // namespace crema::cli
