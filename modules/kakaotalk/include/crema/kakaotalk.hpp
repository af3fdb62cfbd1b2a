// Notifications as KakaoTalk messages (AlimTalk), through the API v2.3 of NHN Cloud's KakaoTalk Bizmessage. notifications.md is the guide.
#pragma once

#include <crema/system_builder.hpp>

namespace crema::kakaotalk {

/// Declares the external service "kakaotalk" and its settings. The service is used only if an operator sets notify.adapter=kakaotalk. The
/// system's notifications (messages to people) are then sent through KakaoTalk, so notification::to must be a phone number.
void declare(system_builder& system);

}  // namespace crema::kakaotalk
