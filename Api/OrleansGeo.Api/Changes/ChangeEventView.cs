using System.Text.Json;
using System.Text.Json.Nodes;

namespace OrleansGeo.Api.Changes;

/// <summary>
/// An event of a change feed. <c>event</c> is change, drop, resolved or problem. A change has <c>table</c>, <c>operation</c> (initial,
/// insert, update, delete or expire), <c>key</c>, <c>row</c>, and on request <c>before</c>. In the feed of a database, drop follows the
/// last changes of a dropped <c>table</c>. After resolved, no change with this version or an earlier one follows. A problem ends the
/// stream. <c>cursor</c> is the position after the event.
/// </summary>
internal sealed record ChangeEventView(
    string Event, string Cursor, string? Table = null, string? Operation = null, JsonElement[]? Key = null, string? Version = null,
    DateTime? Timestamp = null, JsonElement? Row = null, JsonElement? Before = null, JsonElement? Problem = null,
    JsonObject? JsonTexts = null, JsonObject? BeforeJsonTexts = null);
