#include "http/handlers/paths.hpp"

#include <array>

#include "http/handlers/handlers.hpp"

namespace crema::http {

namespace rows {

using enum path_trait;

constexpr auto probe = is_operation | for_everybody | above_systems;
constexpr auto management = is_operation | is_management;
constexpr auto managed_by_leader = management | by_leader;
constexpr auto asked_of_leader = is_operation | by_leader;
constexpr auto document = for_everybody | is_document;
constexpr auto signing_in = for_everybody | is_unkept;

// clang-format off
constexpr std::array all{
    fixed_path{"unmatched", is_unkept},
    fixed_path{"/", for_everybody | above_systems, read_only, answer_root},
    fixed_path{"/profile", for_everybody, read_only, answer_profiles},
    fixed_path{"/profile/{collection}", document, read_only, answer_profile},
    fixed_path{"/openapi.json", document, read_only, answer_openapi},
    fixed_path{"/problems", document | above_systems, read_only, answer_problems},
    fixed_path{"/problems/{slug}", document | above_systems, read_only, answer_problems},
    fixed_path{"/ui/{page}", document | is_page, read_only, answer_page},
    fixed_path{"/events", reads_data | is_unkept, read_only, answer_events},
    fixed_path{"/events/acknowledgements", is_unkept, "POST, OPTIONS", acknowledge_batch},

    fixed_path{"/session", signing_in, "GET, HEAD, OPTIONS, POST, DELETE", answer_session},
    fixed_path{"/session/sign-in", signing_in, "GET, OPTIONS", begin_at_issuer},
    fixed_path{"/session/callback", signing_in, "GET, OPTIONS", end_at_issuer},

    fixed_path{"/actuator/health", probe, read_only, answer_health},
    fixed_path{"/actuator/health/liveness", probe, read_only, answer_health},
    fixed_path{"/actuator/health/readiness", probe, read_only, answer_health},
    fixed_path{"/actuator/info", is_operation | for_managers, read_only, answer_info, "Version and system", "info"},
    fixed_path{"/actuator/prometheus", is_operation | above_systems, read_only, answer_metrics},
    fixed_path{"/actuator/history", is_operation, read_only, answer_figures, "The last hour of this node's figures", "history"},
    fixed_path{"/actuator/settings", management, read_only, answer_settings, "What this node is set to. No secret is shown", "setting[]"},
    fixed_path{"/actuator/permissions", is_operation, read_only, answer_permissions, "Which role may do what", "permissions"},
    fixed_path{"/actuator/circuitbreakers", asked_of_leader, read_only, inspect, "Bulkheads and their circuits", "circuitBreakers"},
    fixed_path{"/actuator/supervisors", asked_of_leader, read_only, inspect, "The supervision tree", "supervisionTree"},
    fixed_path{"/actuator/books", asked_of_leader, read_only, inspect, "What must agree, and whether it does", "books"},
    fixed_path{"/actuator/holds", asked_of_leader, read_only, answer_holds, "Pending steps: neither confirmed nor undone yet", "holds"},
    fixed_path{"/actuator/outbox", asked_of_leader, read_only, answer_outbox, "Durable messages that nobody has consumed", "outbox"},
    fixed_path{"/actuator/traces", is_operation, read_only, answer_traces, "Recent spans", "spans"},
    fixed_path{"/actuator/traces/{id}", is_operation, read_only, answer_traces, "The spans of one trace", "spans"},
    fixed_path{"/actuator/cluster", is_operation, read_only, answer_cluster, "The nodes that serve the system together", "cluster"},
    fixed_path{"/actuator/groups", is_operation, read_only, answer_groups, "Consumer groups, with their members and their lag", "consumerGroup[]"},
    fixed_path{"/actuator/kafka", is_operation, read_only, answer_kafka, "Where Kafka's clients reach this node, and its topics", "kafkaListener"},

    fixed_path{"/actuator/cluster/{node}", managed_by_leader, "DELETE, OPTIONS", change_node},
    fixed_path{"/actuator/cluster/{node}/{change}", managed_by_leader, "POST, OPTIONS", change_node},
    fixed_path{"/actuator/contexts", managed_by_leader, read_only, inspect, "The contexts and their state", "context[]"},
    fixed_path{"/actuator/contexts/{name}/{action}", managed_by_leader, "POST, OPTIONS", switch_context},
    fixed_path{"/actuator/deadletters", managed_by_leader, read_only, inspect, "Messages that could not be handled, 1,000 at most", "deadLetter[]"},
    fixed_path{"/actuator/deadletters/{id}", managed_by_leader, "DELETE, OPTIONS", resolve_dead_letter},
    fixed_path{"/actuator/deadletters/{id}/replay", managed_by_leader, "POST, OPTIONS", resolve_dead_letter},
    fixed_path{"/actuator/groups/{name}", management, "DELETE, OPTIONS", delete_group},
    fixed_path{"/actuator/backup", management, "POST, OPTIONS", start_backup},
    fixed_path{"/actuator/faults", managed_by_leader | is_fault, "GET, HEAD, OPTIONS, POST, DELETE", answer_faults},
    fixed_path{"/actuator/faults/{id}", managed_by_leader | is_fault, "GET, HEAD, OPTIONS, DELETE", answer_fault},
    fixed_path{"/isHealthy", for_everybody | is_unkept | is_fault, read_only, answer_is_healthy},
    fixed_path{"/makeZombie", for_everybody | is_unkept | is_fault | changes_by_get, read_only, make_zombie},
};
// clang-format on

}  // namespace rows

std::span<const fixed_path> fixed_paths() noexcept { return rows::all; }

}  // namespace crema::http
