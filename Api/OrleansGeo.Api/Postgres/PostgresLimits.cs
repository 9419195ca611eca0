namespace OrleansGeo.Api.Postgres;

/// <summary>The limits of the SQL port. The limits for each caller apply as well.</summary>
internal sealed record PostgresLimits
{
    /// <summary>The maximum length of a message that has a text of SQL, parameters or data.</summary>
    public const int MessageBytesMax = 32 << 20;

    /// <summary>The maximum length of any other message. A token as the password is the longest.</summary>
    public const int ShortMessageBytesMax = 32 << 10;

    /// <summary>The maximum number of sessions of a node.</summary>
    public int ConnectionsMax { get; init; } = 10_000;

    /// <summary>The time for TLS, the startup message and the password together.</summary>
    public TimeSpan StartupTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The time in which transactions can end when the server stops.</summary>
    public TimeSpan StopTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The maximum number of prepared statements of a connection.</summary>
    public int StatementsMax { get; init; } = 10_000;

    /// <summary>The maximum number of portals of a connection.</summary>
    public int PortalsMax { get; init; } = 1_000;

    /// <summary>The maximum size of the prepared statements and portals of a connection, with their rows.</summary>
    public long PreparedBytesMax { get; init; } = 64L << 20;

    /// <summary>The data of a COPY that is sent to the store at once. A longer COPY is a large write.</summary>
    public int CopyPieceBytes { get; init; } = Sql.SqlCopyData.BytesMax;

    /// <summary>The part of the room for temporary files that the cursors of one caller may fill.</summary>
    public double CursorDiskShare { get; init; } = 0.25;

    /// <summary>The number of messages from which they are executed without waiting for Sync.</summary>
    public int PendingMessagesMax { get; init; } = 8_192;

    /// <summary>The size of messages from which they are executed without waiting for Sync.</summary>
    public long PendingBytesMax { get; init; } = 8L << 20;
}
