using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace OrleansGeo.Expressions;

/// <summary>A statement is refused, or has failed. This is an answer to the caller, and not a bug.</summary>
/// <param name="state">The SQLSTATE, as PostgreSQL would report it.</param>
/// <param name="message">One sentence for users.</param>
/// <param name="offset">The index of the character of the statement's text that caused the error, or null.</param>
internal sealed class SqlException(string state, string message, int? offset = null) : Exception(message)
{
    public string State => state;

    public int? Offset => offset;

    /// <summary>Returns the error for valid SQL that OrleansGeo does not execute.</summary>
    public static SqlException Unsupported(string feature, int? offset = null) =>
        new(SqlStates.FeatureNotSupported, $"{feature} is not supported", offset);

    /// <summary>Throws if the condition holds. Write <c>if</c> for a message with values, so that only an error formats it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void ThrowIf([DoesNotReturnIf(true)] bool condition, string state, [ConstantExpected] string message, int? offset = null)
    {
        if (condition)
        {
            throw new SqlException(state, message, offset);
        }
    }

    /// <summary>Throws <see cref="Unsupported"/> if the condition holds.</summary>
    public static void UnsupportedIf([DoesNotReturnIf(true)] bool condition, [ConstantExpected] string feature, int? offset = null)
    {
        if (condition)
        {
            throw Unsupported(feature, offset);
        }
    }

    /// <summary>Returns this error with a place in the text, unless it has one.</summary>
    public SqlException At(int place) => offset is null ? new(state, Message, place) : this;
}
