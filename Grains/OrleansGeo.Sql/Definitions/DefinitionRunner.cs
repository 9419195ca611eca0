using OrleansGeo.Sql.Planning.Syntax;

namespace OrleansGeo.Sql;

internal sealed record DefinitionRequest(IGeoStore Store, RequestState Scope, string Database, string? IdempotencyKey);

/// <summary>Refuses statements about the schema.</summary>
internal sealed class DefinitionRunner(GatewayServices core)
{
    public Task<SqlResult> RunAsync(DefinitionRequest request, DefinitionStatement statement) =>
        throw SqlException.Unsupported($"a statement about {request.Database} on {core.Host.Self.Name}", statement.Offset);
}
