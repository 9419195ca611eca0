using OrleansGeo.Primitives;

namespace OrleansGeo.Api.Postgres.Messages;

/// <summary>A message from a client, as named in PostgreSQL's protocol 3.0. An empty name means the unnamed statement or portal.</summary>
internal abstract record FrontendMessage
{
    public sealed record Query(string Text) : FrontendMessage;

    public sealed record Parse(string Statement, string Text, ImmutableArray<int> ParameterTypes) : FrontendMessage;

    /// <summary>A parameter is null, a string for the text format, or bytes. The last value is the size of the message.</summary>
    public sealed record Bind(
        string Portal, string Statement, ImmutableArray<Datum> Parameters, ImmutableArray<bool> BinaryColumns, int Bytes) : FrontendMessage;

    public sealed record Describe(bool IsPortal, string Name) : FrontendMessage;

    /// <summary>A limit of zero means all rows.</summary>
    public sealed record Execute(string Portal, int RowsMax) : FrontendMessage;

    public sealed record Close(bool IsPortal, string Name) : FrontendMessage;

    public sealed record Sync : FrontendMessage;

    public sealed record Flush : FrontendMessage;

    public sealed record CopyData(byte[] Bytes) : FrontendMessage;

    public sealed record CopyDone : FrontendMessage;

    public sealed record CopyFail(string Reason) : FrontendMessage;

    public sealed record Password(string Text) : FrontendMessage
    {
        public override string ToString() => nameof(Password);
    }

    public sealed record Terminate : FrontendMessage;

    /// <summary>A message whose content is refused. Its length was valid, so the connection can continue.</summary>
    /// <param name="Error">The reason.</param>
    /// <param name="IsSimple">True if no Sync follows, so that ReadyForQuery is due at once.</param>
    public sealed record Invalid(GeoError Error, bool IsSimple) : FrontendMessage;
}
