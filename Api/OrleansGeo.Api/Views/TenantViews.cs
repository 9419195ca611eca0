using System.Text.Json;
using System.Text.Json.Nodes;

namespace OrleansGeo.Api.Views;

/// <summary>One line of the export of a tenant. <c>jsonTexts</c> has the exact text of JSON values, where a row needs it.</summary>
internal sealed record TenantRowView(string Table, JsonObject Row, JsonObject? JsonTexts = null);

/// <summary>The new region of a tenant.</summary>
internal sealed record MoveTenantBody(string Region);

/// <summary>The moment to which a tenant returns, as a version or an RFC 3339 time.</summary>
internal sealed record RestoreTenantBody(string At);

/// <summary>The primary keys of the rows to erase, each as a list of its values.</summary>
internal sealed record EraseBody(ImmutableArray<ImmutableArray<JsonElement>> Keys);
