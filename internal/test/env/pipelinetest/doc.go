// Package pipelinetest provides in-memory sources, encoders and sinks for tests of the pipeline.
package pipelinetest
