using System.Globalization;
using Calendar = OrleansGeo.Expressions.Calendar;

namespace OrleansGeo.Tests.Sql.Values;

public sealed class CalendarTests
{
    [Fact]
    public void The_calendar_agrees_with_DateOnly()
    {
        // The calendar repeats after 400 years, which 367 days do not divide.
        for (var date = Calendar.FirstDate; date <= Calendar.LastDate; date += date is > 0 and < 20_000 ? 1 : 367)
        {
            var expected = DateOnly.FromDayNumber((int)(date - Calendar.FirstDate));
            var week = (ISOWeek.GetYear(expected), ISOWeek.GetWeekOfYear(expected));
            if (Calendar.Split(date) != (expected.Year, expected.Month, expected.Day) || Calendar.IsoWeek(date) != week
                || Calendar.Date(expected.Year, expected.Month, expected.Day) != date
                || Calendar.DayOfWeek(date) != (int)expected.DayOfWeek)
            {
                Assert.Fail($"the calendar differs on {expected:O}");
            }
        }
    }
}
